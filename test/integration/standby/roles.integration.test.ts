// Tokens, drills and the start check, with real processes.
import * as fs from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { readMetric } from '../../../node/src/foundation/client/member-pages.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { createSites, startSites, untilServing, type Site } from '../../support/sites.ts';

const TIMEOUT_MS = 300_000;

const clientOf = (site: Site, timeoutMs = 30_000) =>
  new Client({ ...site.credentials(), timeoutMs });

function drillMetricOf(site: Site): Promise<number> {
  const { endpoints, tls } = site.credentials();
  return readMetric('binnacle_drill', endpoints[0]!, tls, 30_000);
}

const untilStatus = (site: Site, pattern: RegExp) =>
  eventually(`the status of ${site.name} to match ${pattern}`, async () => {
    const status = await site.binnacle('status');
    if (!pattern.test(status)) throw new Error(status);
    return status;
  });

test(
  'a primary outlives a drill, a name and a key that its standby lacks, and moves with the token',
  async () => {
    await using sites = await createSites({ members: 1, mode: 'mutual' });
    const { east, west } = sites;
    const addKey = (site: Site, digits: string) =>
      fs.appendFileSync(join(site.directory, 'key'), `${digits.repeat(32)}\n`);
    for (const site of [east, west]) {
      const { destination } = site.asSource as { destination: object };
      addKey(site, 'ab');
      site.write({ backup: { continuous: true, destination, encryption: { keyFile: 'key' } } });
    }
    await startSites(sites);
    const from = east.asSource;

    west.write({ standby: { from, promote: 'detached' } });
    await untilServing(west);
    using drill = clientOf(west);
    await drill.put('drill', '');
    expect([await drillMetricOf(east), await drillMetricOf(west)]).toEqual([0, 1]);
    await expect(west.binnacle('backup', 'save')).rejects.toThrow('in a drill');
    expect(await west.binnacle('status')).toContain('drill with the data of east');
    west.write({ standby: { from } });
    const token = await west.token();
    expect(fs.readdirSync(join(west.directory, '../archive-west'))).toEqual([]);

    east.write({ standby: { stepDownFor: 'west' } });
    await untilStatus(east, /keeps serving.*a name is not accepted/);
    addKey(east, 'cd');
    east.write({ standby: { stepDownFor: token } });
    await untilStatus(east, /keeps serving.*the encryption key has changed/);
    await eventually('west to withdraw its token', async () => !(await west.progress())?.token);
    addKey(west, 'cd');
    await west.catchUpWith(east);

    const standby = { promote: 'planned', stepDownFor: await west.token() };
    east.write({ standby });
    west.write({ standby: { ...standby, from } });
    await untilServing(west);
    using promoted = clientOf(west);
    expect(await promoted.get('drill')).toBeUndefined();
    await untilStatus(west, /archive: up to date/);
    expect(await west.binnacle('doctor')).not.toContain('stepDownFor');

    east.write({ standby: { promote: 'forced' } });
    const refusal = /discardSuccessor: (\S+)/;
    const [, discardSuccessor] = refusal.exec((await untilStatus(east, refusal))!)!;
    await east.binnacle('stop');
    east.write({ standby: { promote: 'forced', discardSuccessor } });
    await east.binnacle('up', '--detach');
    await untilServing(east);
    await west.catchUpWith(east);
  },
  TIMEOUT_MS,
);

test(
  'a primary that cannot read the other site waits at its start, until the operator decides',
  async () => {
    await using sites = await createSites({ members: 1, mode: 'plain' });
    const { east, west } = sites;
    await startSites(sites);
    const from = west.asSource;
    east.write({ standby: { from } });
    for (const site of [west, east]) await site.binnacle('stop');
    fs.rmSync(join(west.directory, '../archive-west'), { recursive: true });

    await east.binnacle('up', '--detach');
    await east.settle(/unknown whether.*does not exist.*promote: forced/);
    using waiting = clientOf(east, 2_000);
    await expect(waiting.put('early', '')).rejects.toThrow();
    east.write({ standby: { from, promote: 'forced' } });
    await untilServing(east);
    using client = clientOf(east);
    expect((await client.put('late', '')).revision).toBe(3);
  },
  TIMEOUT_MS,
);
