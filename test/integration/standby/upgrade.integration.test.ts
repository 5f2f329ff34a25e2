// A pair that the last release has set up. Its timelines and announcements name no installation.
import { expect, test } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { lastRelease } from '../../support/other-servers.ts';
import { serverBinary } from '../../support/paths.ts';
import { createSites, startSites, untilServing, type Site } from '../../support/sites.ts';

const TIMEOUT_MS = 600_000;

async function move(from: Site, to: Site, stepDownFor: string): Promise<void> {
  to.write({ standby: { from: from.asSource, promote: 'planned' } });
  from.write({ standby: { from: to.asSource, stepDownFor } });
  await untilServing(to);
  await from.catchUpWith(to);
}

test(
  'a pair that has moved before follows through the upgrade, and moves there and back',
  { timeout: TIMEOUT_MS },
  async ({ skip }) => {
    const released = (await lastRelease()) ?? skip('the last release is not available');
    await using sites = await createSites({ members: 1, mode: 'plain' });
    const { east, west } = sites;
    for (const site of [east, west]) site.binary = released;
    await startSites(sites);
    await move(east, west, west.name);

    // Their settings still ask for that move.
    for (const site of [east, west]) {
      await site.binnacle('stop');
      site.binary = serverBinary;
      await site.binnacle('up', '--detach');
      await east.catchUpWith(west);
    }
    await eventually('a healthy standby', () => east.binnacle('doctor'));
    await move(west, east, await east.token());
    await move(east, west, await west.token());
    using client = new Client(west.credentials());
    expect(await client.get('caught-up')).toMatchObject({ version: 6 });
  },
);
