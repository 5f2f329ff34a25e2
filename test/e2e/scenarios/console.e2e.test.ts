// The web console, through the plugin's port forward.
import assert from 'node:assert/strict';
import { ConsolePage, startBrowser } from '../../console/support/browser.ts';
import { Background } from '../../support/process.ts';
import { scenario } from '../scenario.ts';

scenario('open the console with the plugin', { all: ['helm'] }, async (db) => {
  await db.install({ members: 1 });
  await db.exec('ctl', 'put', 'greeting', 'hello');
  const plugin = new Background('kubectl', ['binnacle', 'console', '--write'], {
    env: db.namespace.env,
  });
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(async () => void (await plugin.stop()));
  const [url] = /http:\S+/.exec(await plugin.until((output) => output.includes('Ctrl-C'), 60_000))!;
  const browser = cleanup.use(await startBrowser());

  const page = await ConsolePage.open(browser, `${url}#keys/greeting`);
  await page.sees('hello', '.value');
  await page.click('Edit');
  await page.field('Value').fill('from the browser');
  await page.click('Save');
  await page.sees('1 key was saved.');
  assert.match(await db.exec('ctl', 'get', 'greeting'), /from the browser/);
  await page.click('Health');
  await page.sees(/binnacle-0\s+leader/);
  assert.deepEqual(page.complaints, []);
});
