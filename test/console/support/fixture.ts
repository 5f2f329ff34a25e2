// A test with a member, a console and a browser window of its own.
import type { Browser, BrowserContext } from 'playwright-core';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { Client, op } from '../../../node/src/foundation/client/index.ts';
import { startCluster } from '../../support/cluster.ts';
import { ConsolePage, missingBrowser, startBrowser } from './browser.ts';
import { ConsoleProcess } from './console.ts';

if (missingBrowser !== undefined) console.warn(`skipped: ${missingBrowser}`);

let browser: Promise<Browser> | undefined;
afterAll(async () => (await browser)?.close());

export const browserTest = test.skipIf(missingBrowser !== undefined);

/** Closed after the test, which fails if a page has logged an error. */
export async function openWindow(console: ConsoleProcess) {
  const window: BrowserContext = await (
    await (browser ??= startBrowser())
  ).newContext({ permissions: ['clipboard-read', 'clipboard-write'] });
  const pages: ConsolePage[] = [];
  onTestFinished(async () => {
    await window.close();
    await console.stop();
    expect(pages.flatMap(({ complaints }) => complaints)).toEqual([]);
  });
  return async (place = ''): Promise<ConsolePage> => {
    pages.push(await ConsolePage.open(window, `${console.url}${place}`));
    return pages.at(-1)!;
  };
}

export async function startMember() {
  const cluster = await startCluster({ members: 1 });
  const client = new Client({ endpoints: cluster.endpoints });
  onTestFinished(async () => {
    client.close();
    await cluster.stop();
  });
  const open = async (place = '', ...flags: string[]): Promise<ConsolePage> =>
    (await openWindow(await ConsoleProcess.start(cluster.endpoints, '--write', ...flags)))(place);
  return { cluster, client, open };
}

export async function putMany(
  client: Client,
  count: number,
  nameOf: (index: number) => string,
  lease = 0n,
): Promise<void> {
  for (let first = 0; first < count; first += 100) {
    const length = Math.min(100, count - first);
    const puts = Array.from({ length }, (_, i) => op.put(nameOf(first + i), 'v', { lease }));
    await client
      .txn()
      .thenDo(...puts)
      .commit();
  }
}
