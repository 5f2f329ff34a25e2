// A frozen file system blocks every write, rename and sync, including those of the member's own
// log.
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { Client } from '../../node/src/foundation/client/index.ts';
import { startCluster } from '../support/cluster.ts';
import { mountFreezableDisk, unmount } from '../support/small-disk.ts';
import { findLeader, moveLeaderTo } from './leadership.ts';

const WAIT_MS = 60_000;

test('a leader on a frozen file system keeps serving, and loses no log line', async (context) => {
  const directory = mkdtempSync(join(tmpdir(), 'binnacle-frozen-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const disk = join(directory, 'disk');
  mkdirSync(disk);
  const reason = mountFreezableDisk(disk, join(directory, 'image'));
  if (reason !== undefined) return context.skip(`cannot mount a loop device: ${reason}`);
  onTestFinished(() => unmount(disk));

  const logs = [join(disk, 'stderr.log'), join(disk, 'rotated.log')];
  const frozenPlace = {
    dataDir: join(disk, 'data'),
    launch: () => ({
      command: ['sh', '-c', 'exec "$@" 2>>"$0"', logs[0]!],
      env: { ETCD_LOG_OUTPUTS: `stderr,${logs[1]}`, ETCD_ENABLE_LOG_ROTATION: 'true' },
    }),
  };
  const cluster = await startCluster({
    members: 3,
    // So that snapshots become due during the freeze.
    flags: ['--snapshot-count', '20'],
    place: (index) => (index === 0 ? frozenPlace : {}),
  });
  onTestFinished(() => cluster.stop());
  const member = cluster.member(0);
  await moveLeaderTo(member, cluster);
  using client = new Client({ endpoints: [member.clientUrl], timeoutMs: 20_000 });
  await client.put('key', 'before');

  execFileSync('fsfreeze', ['--freeze', disk]);
  let writes = 0;
  try {
    const stall = /^binnacle_disk_stalled 1$/m;
    for (let afterStall = 0; afterStall < 100;) {
      await client.put('key', `${++writes}`);
      expect(await client.get('key')).toMatchObject({ version: writes + 1 });
      if (stall.test(await cluster.get(member, '/metrics'))) afterStall++;
    }
    expect(await findLeader(cluster, WAIT_MS)).not.toBe(member);
  } finally {
    execFileSync('fsfreeze', ['--unfreeze', disk]);
  }

  await member.stop();
  const [stderr, rotated] = logs.map((path) => readFileSync(path, 'utf8'));
  expect(stderr).toMatch(/disk is stalled; this member[^]*disk is no longer stalled/);
  expect(rotated).toBe(stderr);
  member.start();
  await cluster.untilHealthy();
  expect(await client.get('key')).toMatchObject({ version: writes + 1 });
});
