// The console against a real etcd cluster.
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Client } from '../../node/src/foundation/client/index.ts';
import { startCluster, type TestCluster } from '../support/cluster.ts';
import { oracle } from '../support/oracle.ts';
import { ConsolePage, missingBrowser, startBrowser } from './support/browser.ts';
import { ConsoleProcess } from './support/console.ts';

if (missingBrowser !== undefined) console.warn(`skipped: ${missingBrowser}`);
const etcd = oracle('etcd');
if (etcd === undefined)
  console.warn('skipped: etcd is not installed (test/conformance/build-oracles.sh)');

describe.skipIf(missingBrowser !== undefined || etcd === undefined)('with etcd', () => {
  let cluster: TestCluster;
  let client: Client;
  let browser: Browser;
  let console: ConsoleProcess;
  let page: ConsolePage;
  beforeAll(async () => {
    const launch = () => ({ command: ['sh', '-c', `exec ${etcd} "$@"`] });
    cluster = await startCluster({ place: () => ({ launch }) });
    client = new Client({ endpoints: cluster.endpoints });
    for (const value of ['hello', 'good day']) await client.put('app/greeting', value);
    const { id } = await client.leases.grant(600);
    await client.put(`locks/deploy/${id.toString(16)}`, '', { lease: id });
    [browser, console] = await Promise.all([
      startBrowser(),
      ConsoleProcess.start(cluster.endpoints, '--write'),
    ]);
    page = await ConsolePage.open(browser, console.url);
  });
  afterAll(async () => {
    await browser.close();
    await console.stop();
    client.close();
    await cluster.stop();
  });

  test('keys can be viewed with their history and edited', async () => {
    await page.click('app/');
    await page.click('greeting');
    await page.sees('good day', '.value');
    await page.click('History');
    await page.sees(/-hello\s+\+good day/);
    await page.click('Value');
    await page.click('Edit');
    await page.field('Value').fill('by the console');
    await page.click('Save');
    await expect
      .poll(async () => (await client.get('app/greeting'))?.text())
      .toBe('by the console');
  });

  test('usage, live changes, leases and health work', async () => {
    await page.click('Usage');
    await page.sees('app/');
    await page.click('Live');
    await page.sees('No changes yet');
    await client.put('now', 'there');
    await page.sees(/put\s+now\s+there/);
    await page.click('Leases');
    await page.sees(/locks\/deploy\/\s+lease \w+ \(holder\)/);
    await page.click('Health');
    await page.sees('there is only one voting member');
    expect(page.complaints).toEqual([]);
  });
});
