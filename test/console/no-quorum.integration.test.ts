// With one of three members left, the console shows that member's data and marks it as stale.
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Client } from '../../node/src/foundation/client/index.ts';
import { startCluster, type TestCluster } from '../support/cluster.ts';
import { ConsolePage, missingBrowser, startBrowser } from './support/browser.ts';
import { ConsoleProcess } from './support/console.ts';

if (missingBrowser !== undefined) console.warn(`skipped: ${missingBrowser}`);

const GRPC_INTERNALS = /LB pick|remote_addr|Resolution note|Deadline exceeded after/;

describe.skipIf(missingBrowser !== undefined)('without a quorum', () => {
  let cluster: TestCluster;
  let browser: Browser;
  let console: ConsoleProcess;
  let page: ConsolePage;
  beforeAll(async () => {
    cluster = await startCluster({ members: 3 });
    using client = new Client({ endpoints: cluster.endpoints });
    await client.put('app/greeting', 'hello');
    const { revision } = await client.put('app/other', 'there');
    // Make sure that the surviving member has the write.
    await client.get('app/other', { endpoint: cluster.endpoints[0]!, revision });
    [browser, console] = await Promise.all([
      startBrowser(),
      ConsoleProcess.start(cluster.endpoints, '--write'),
    ]);
    await Promise.all([cluster.member(1).kill(), cluster.member(2).kill()]);
    page = await ConsolePage.open(browser, console.url);
  }, 120_000);
  afterAll(async () => {
    await browser.close();
    await console.stop();
    await cluster.stop();
  });

  test('keys can be read and are marked as stale', async () => {
    await page.sees('There is no quorum');
    await page.click('greeting');
    await page.sees('hello', '.value');
    await page.sees('Old data', '.key-panel');
  });

  test('a failed write shows the reason', async () => {
    await page.click('Edit');
    await page.field('Value').fill('changed');
    await page.click('Save');
    await page.sees('The cluster is unavailable', '.editor');
    expect(await page.text()).not.toMatch(GRPC_INTERNALS);
    await page.click('Cancel');
    await page.click('Discard');
  });

  test('health lists the unreachable members and what to do', async () => {
    await page.click('Health');
    await page.sees('quorum is lost: 1 of 3 voting members are reachable');
    await page.sees('restart m2, m3');
    await page.sees(/Leader changes\s+\d+ since start/);
    expect(await page.text()).not.toMatch(GRPC_INTERNALS);
  });
});
