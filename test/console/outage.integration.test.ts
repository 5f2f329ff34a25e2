// Every page says when its data is old, and recovers without a reload.
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { Client } from '../../node/src/foundation/client/index.ts';
import { BINARY } from '../support/binary.ts';
import { startCluster } from '../support/cluster.ts';
import { scratchDirectory } from '../support/paths.ts';
import { run } from '../support/process.ts';
import { ConsoleProcess } from './support/console.ts';
import { browserTest, openWindow } from './support/fixture.ts';

const FRESH = /^Data read \d+ s ago$/;
const PLACES = ['keys/', 'keys/app%2Fa', 'usage/', 'usage/app%2F', 'live/', 'leases/', 'health/'];

async function start(members: number, ...flags: string[]) {
  const cluster = await startCluster({ members, flags });
  const client = new Client({ endpoints: cluster.endpoints });
  onTestFinished(async () => {
    client.close();
    await cluster.stop();
  });
  const open = await openWindow(await ConsoleProcess.start(cluster.endpoints));
  return { cluster, client, open };
}

browserTest(
  'members stop while each page is open, in more than six tabs',
  async () => {
    const { cluster, client, open } = await start(3);
    await client.put('app/a', 'before');
    const pages = [];
    for (const place of PLACES) pages.push(await open(`#${place}`));
    const [tree, key, usage, , live, leases, health] = pages;
    for (const page of pages) await page.sees(FRESH, '.age');
    await health!.click('Compare member data');
    await health!.sees('All members had the same data at revision 2');
    await health!.sees('No problems found', '.verdict.good');

    for (const index of [1, 2]) await cluster.member(index).kill();
    for (const page of pages)
      await page.sees(/no quorum[^]*Old data, read \d+ s ago/, '.freshness');
    expect(await health!.text('.verdict.good')).toBe('');
    await health!.click('Compare member data');
    await health!.sees('No two members could be compared');

    await cluster.member(0).kill();
    for (const page of pages) await page.sees(/unavailable[^]*Old data/, '.freshness');
    expect(await live!.text()).not.toContain('No changes yet');
    expect(await key!.text('.value')).toBe('before');

    for (const member of cluster.members) member.start();
    await cluster.untilHealthy();
    const { id } = await client.leases.grant(600);
    await client.put('app/a', 'after');
    await client.put('new/b', '', { lease: id });
    for (const page of pages) await page.sees(FRESH, '.age');
    await tree!.sees('new/');
    await key!.sees('after', '.value');
    await live!.sees(/new\/b[^]*app\/a/);
    await leases!.sees('1 lease');
    await health!.sees('No problems found', '.verdict.good');
    // The counters have started again, so their totals are not rates.
    await usage!.sees(/Writes\/s[^]*new\//, '.table');
  },
  180_000,
);

browserTest('the advice at a full quota has the revision', async () => {
  const { client, open } = await start(1, '--quota-backend-bytes=2000000');
  const fill = async () => {
    for (let i = 0; ; i++) await client.put(`junk/${i}`, Buffer.alloc(100_000));
  };
  await expect(fill()).rejects.toThrow('space exceeded');
  const { revision } = await client.range('junk/0');
  await (await open('#health/')).sees(`binnacle ctl compaction ${revision}`);
});

browserTest(
  'Health warns of a rejected cluster.yaml, as doctor does',
  async () => {
    const cwd = scratchDirectory('console-local');
    onTestFinished(async () => void (await run(BINARY, ['up', '--stop'], { cwd })));
    expect(await run(BINARY, ['up', '--detach'], { cwd })).toMatchObject({ code: 0 });
    const page = await (await openWindow(await ConsoleProcess.startIn(cwd)))('#health/');
    await page.sees('Members');
    appendFileSync(join(cwd, 'cluster.yaml'), 'memberz: 3\n');
    await page.sees('the last edit of cluster.yaml was rejected');
  },
  120_000,
);
