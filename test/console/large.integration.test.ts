// The console with a million keys, of which it must read only the visible ones.
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Client, op } from '../../node/src/foundation/client/index.ts';
import { TestServer } from '../../node/src/tools/testing/index.ts';
import { ConsolePage, missingBrowser, startBrowser } from './support/browser.ts';
import { ConsoleProcess } from './support/console.ts';

if (missingBrowser !== undefined) console.warn(`skipped: ${missingBrowser}`);

const KEYS = 1_000_000;
/** Operations per transaction, and concurrent transactions. */
const BATCH = 128;
const CONCURRENCY = 16;

/** A tenth in one folder, the rest in a thousand. */
const nameOf = (i: number): string => (i % 10 === 0 ? `flat/${i}` : `tree/${i % 1_000}/${i}`);

async function fillStore(client: Client): Promise<void> {
  let next = 0;
  const work = async (): Promise<void> => {
    while (next < KEYS) {
      const from = next;
      next += BATCH;
      const length = Math.min(BATCH, KEYS - from);
      const puts = Array.from({ length }, (_, i) => op.put(nameOf(from + i), `v${from + i}`));
      await client
        .txn()
        .thenDo(...puts)
        .commit({ timeoutMs: 60_000 });
    }
  };
  await Promise.all(Array.from({ length: CONCURRENCY }, work));
}

describe.skipIf(missingBrowser !== undefined)('with a million keys', () => {
  let server: TestServer;
  let client: Client;
  let browser: Browser;
  let console: ConsoleProcess;
  let page: ConsolePage;
  beforeAll(async () => {
    server = await TestServer.start();
    client = new Client({ endpoints: [server.endpoint] });
    await fillStore(client);
    [browser, console] = await Promise.all([
      startBrowser(),
      ConsoleProcess.start([server.endpoint], '--write'),
    ]);
    page = await ConsolePage.open(browser, console.url);
  }, 180_000);
  afterAll(async () => {
    await browser.close();
    await console.stop();
    client.close();
    await server.stop();
  });

  test('the tree opens, counts and scrolls without reading what it does not show', async () => {
    await page.sees(/flat\/\s+100,000\s+tree\/\s+900,000/);
    await page.click('flat/');
    await page.sees('10000');
    const rows = await page.tab.locator('.row').count();
    expect(rows).toBeLessThan(100);
    // More entries are loaded at the end of the folder.
    const height = (): Promise<number> =>
      page.tab.evaluate(`document.querySelector('[role=tree] .space').clientHeight`);
    const before = await height();
    await page.tab.keyboard.press('End');
    await expect.poll(height).toBeGreaterThan(before);
    await page.tab.keyboard.press('Home');
    await page.tab.keyboard.press('ArrowLeft');
    await page.click('tree/');
    await page.sees(/\s1\/\s+1,000/);
  });

  test('a search shows results as they arrive, and can be stopped', async () => {
    await page.tab.keyboard.press('/');
    await page.tab.keyboard.insertText('/1000');
    await page.tab.keyboard.press('Enter');
    await page.click('flat/1000');
    await page.sees('v1000', '.value');
    await page.click('Only in tree/');
    await page.click('Stop');
    await page.sees('not searched');
    await page.click('Back to the tree');
  });

  test('a folder is counted before deletion', async () => {
    // The first page has scrolled to the key that it opened.
    page = await ConsolePage.open(browser, console.url);
    await page.tab.locator('.row[title="tree/"] input').dispatchEvent('click');
    await page.click('Delete …', '.selection');
    await page.sees('900,000 keys will be deleted');
    await page.click('Cancel', 'dialog');
    expect(await client.count('tree/', { prefix: true })).toBe(900_000);
  });

  test('usage, live changes and health load promptly', async () => {
    await page.click('Usage');
    await page.sees(/flat\/\s+[\d.]+ MB/);
    await page.click('Live');
    await page.sees('No changes yet');
    await page.click('Leases');
    await page.sees('There are no leases');
    await page.click('Health');
    await page.sees('Members');
  });
});
