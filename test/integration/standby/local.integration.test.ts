// Two local clusters with real processes, as an operator would use them.
import * as fs from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { trackStates } from '../../support/doctor-states.ts';
import { createSites, move, startSites, untilServing, type Site } from '../../support/sites.ts';

const TIMEOUT_MS = 300_000;

const clientOf = (site: Site, timeoutMs = 30_000) =>
  new Client({ ...site.credentials(), timeoutMs });

const reported = trackStates();

/** Resolves with whether `doctor` succeeds. */
async function untilDoctorReports(site: Site, state: Parameters<typeof reported>[0]) {
  const { isHealthy } = (await eventually(`doctor to report ${state}`, async () => {
    const output = await site.binnacle('doctor', '--json').catch((error: Error) => error);
    return (
      String(output).includes(`"state": "${state}"`) && { isHealthy: typeof output === 'string' }
    );
  })) as { isHealthy: boolean };
  reported(state);
  return isHealthy;
}

/** As after a power failure: no process gets to finish. */
function crash({ running }: Site): void {
  for (const pid of [running.supervisorPid, ...Object.values(running.pids)])
    process.kill(pid, 'SIGKILL');
}

const untilStatus = (site: Site, pattern: RegExp) =>
  eventually(`the status of ${site.name} to match ${pattern}`, async () =>
    pattern.test(await site.binnacle('status')),
  );

test(
  'a move with compressed and encrypted backups survives crashes of both clusters',
  async () => {
    await using sites = await createSites({ members: 1, mode: 'plain' });
    const { east, west } = sites;
    const keyFile = join(east.directory, '../key');
    fs.writeFileSync(keyFile, `${'ab'.repeat(32)}\n`);
    for (const site of [east, west]) {
      const { destination } = site.asSource as { destination: object };
      site.write({
        backup: { continuous: true, destination, compression: 'zstd', encryption: { keyFile } },
      });
    }
    await startSites(sites);
    using before = clientOf(east);
    const lease = await before.leases.grant(600);
    const { revision } = await before.put('held', 'yes', { lease: lease.id });
    using ofStandby = clientOf(west, 1_000);
    await expect(ofStandby.get('held', { serializable: true })).rejects.toThrow();

    expect(await untilDoctorReports(west, 'standby')).toBe(true);

    await east.edit({ standby: { stepDownFor: await west.token() } });
    await untilStatus(west, /the source has stepped down for west/);
    east.write({ standby: {} });
    for (const site of [east, west]) crash(site);
    for (const site of [east, west]) await site.binnacle('up', '--detach');
    await untilDoctorReports(east, 'stepped-down');
    using ofSteppedDown = clientOf(east, 1_000);
    await expect(ofSteppedDown.put('late', '')).rejects.toThrow();
    await expect(east.binnacle('restore', '--in-place', '--yes=east')).rejects.toThrow(
      'stepped down',
    );
    await expect(east.binnacle('backup', 'save')).rejects.toThrow('stepped down');

    west.write({ standby: { from: east.asSource, promote: 'planned' } });
    await untilServing(west);
    using after = clientOf(west);
    expect((await after.put('next', '')).revision).toBe(revision + 1);
    expect((await after.get('held'))?.lease).toBe(lease.id);
    expect(await after.leases.keepAliveOnce(lease.id)).toBe(600);
    expect(fs.readdirSync(join(east.directory, '../archive-east')).join()).toContain(
      '.snapshot.zst.sealed',
    );
  },
  TIMEOUT_MS,
);

test(
  'a forced promotion stops the former primary, which keeps its writes and follows',
  async () => {
    // The copy then has an index checkpoint.
    const env = { BINNACLE_TEST_THRESHOLD_DIVISOR: '16384' };
    await using sites = await createSites({ members: 1, mode: 'plain', env });
    const { east, west } = sites;
    await startSites(sites);
    using former = clientOf(east);
    const lease = await former.leases.grant(600);
    await former.put('held', 'x'.repeat(20_000), { lease: lease.id });
    await west.catchUpWith(east);
    const checkpoint = west.path('members/m1.standby/member/checkpoint');
    await eventually('the copy to have a checkpoint', () => fs.existsSync(checkpoint));
    // The standby loses its way to the archive.
    const lost = { destination: { kind: 'directory', path: '../unmounted' }, cluster: 'east' };
    await west.edit({ standby: { from: lost } });
    expect(await untilDoctorReports(west, 'standby-stalled')).toBe(false);
    await former.put('only-in-east', '');
    west.write({ standby: { from: lost, promote: 'forced' } });
    await untilServing(west);
    using promoted = clientOf(west);
    expect(await promoted.get('only-in-east')).toBeUndefined();
    expect((await promoted.put('only-in-west', '')).revision).toBeGreaterThan(1e9);
    await expect(promoted.get('caught-up', { revision: 2 })).rejects.toThrow('compacted');
    await expect(promoted.leases.keepAliveOnce(lease.id)).rejects.toThrow('not found');
    expect(await west.binnacle('backup', 'run', '../manual')).toContain('verified');
    expect(await west.binnacle('status')).toMatch(/complete up to \d{4}-.*may have later writes/);

    east.write({ standby: { from: west.asSource } });
    await east.catchUpWith(west);
    expect(await east.binnacle('backup', 'changes', '../archive-east', '--since=1h')).toContain(
      'only-in-east',
    );
    expect(fs.readdirSync(east.path('members')).join()).toMatch(/m1\.old-/);

    await move(west, east);
    using back = clientOf(east);
    expect(await back.get('only-in-west')).toBeDefined();
  },
  TIMEOUT_MS,
);

test(
  'a member without a copy joins the promoted cluster, and their data is equal',
  async () => {
    await using sites = await createSites({ members: 3, mode: 'plain' });
    const { east, west } = sites;
    east.write({ members: 1 });
    await startSites(sites);
    for (const site of [west, east]) await site.binnacle('stop');
    fs.rmSync(west.path('members/m2.standby'), { recursive: true });
    fs.renameSync(join(east.directory, '../archive-east'), join(east.directory, '../lost'));

    west.write({ standby: { from: east.asSource, promote: 'forced' } });
    await west.binnacle('up', '--detach');
    await untilStatus(
      west,
      /3 of 3 members up[^]*m2 +follower[^]*m2 reported no copy[^]*cluster.yaml: applied/,
    );
    const hashes = (await west.binnacle('ctl', 'endpoint', 'hashkv', '--cluster'))
      .trim()
      .split('\n');
    expect([hashes.length, new Set(hashes.map((line) => line.split(', ')[1])).size]).toEqual([
      3, 1,
    ]);
  },
  TIMEOUT_MS,
);

test(
  'a standby reclaims the space that its source has reclaimed, and so starts below its quota',
  async () => {
    const storage = { quota: '16MiB', autoDefragment: false };
    await using sites = await createSites({ members: 1, mode: 'plain', settings: { storage } });
    const { east, west } = sites;
    await startSites(sites);
    using before = clientOf(east);
    const value = 'v'.repeat(1024 * 1024);
    await expect(async () => {
      for (let i = 0; i < 40; i++) await before.put(`large/${i}`, value);
    }).rejects.toThrow('database space exceeded');
    const { revision } = await before.delete('large/', { prefix: true });
    await east.binnacle('ctl', 'compact', '--physical', String(revision));
    await east.binnacle('ctl', 'defrag');
    await east.binnacle('ctl', 'alarm', 'disarm');

    await move(east, west);
    using after = clientOf(west);
    await expect(after.put('next', value)).resolves.toBeDefined();
  },
  TIMEOUT_MS,
);
