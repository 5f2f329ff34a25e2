/** Maintenance of large databases, under a steady load of puts. */
import { randomUUID } from 'node:crypto';
import { rmSync } from 'node:fs';
import { sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { LONG_TIMEOUT_MS, startLoad } from '../lib/generator.ts';
import type { Cluster, Workload } from '../lib/workload.ts';
import { runLoad, SteadyLoad, target } from '../special/run-load.ts';
import { addLearner } from '../special/snapshot-to-new-member.ts';
import { startOnce } from '../special/start.ts';
import { loadWorkload } from '../workloads/kv.ts';
import { backupJob, snapshotSave, type Steps } from './copies.ts';
import { evict, LargeDatabase } from './database.ts';

const VALUE_BYTES = 10_000;
/** About three times as long as the slowest join. */
const JOIN_TIMEOUT = '10m';
/** A database that is too small for an index checkpoint never gets one. */
const CHECKPOINT_WAIT_SECONDS = 20;
const VALUES = ['--value-size', String(VALUE_BYTES)];

const puts = (perSecond: number): string[] => [
  ...['--rate', String(perSecond), '--put-percent', '100', ...VALUES],
  ...['--before', '500ms', '--after', '500ms'],
];

export function largeWorkloads(): Workload[] {
  const largest = new LargeDatabase(1_000_000, VALUE_BYTES);
  return [
    ...workloadsOn(largest, 'large', {
      compaction: underPuts('compact', overwriteFifth(largest)),
      ...copying(),
      'join-5mb': join(5e6 / VALUE_BYTES),
      // The restarts come last, because they evict the page cache.
      'restart-sigkill': restart('SIGKILL'),
      'restart-sigterm': restart('SIGTERM'),
    }),
    ...workloadsOn(new LargeDatabase(300_000, VALUE_BYTES), '3gb-10kb', copying()),
    ...workloadsOn(new LargeDatabase(3_000_000, 1_000), '3gb-1kb', copying()),
  ];
}

/** Defragmentation comes first, so that each server then reads pages that it wrote itself. */
function copying(): Record<string, Steps> {
  return {
    defragmentation: underPuts('defragment'),
    hashkv: underPuts('hash'),
    'snapshot-save': snapshotSave(puts(20)),
    'backup-job': backupJob(puts(20)),
    'join-20-puts': join(20),
  };
}

function workloadsOn(
  dataset: LargeDatabase,
  group: string,
  all: Record<string, Steps>,
): Workload[] {
  return Object.entries(all).map(([name, steps]) => ({
    name: `${group}-${name}`,
    group,
    members: 1,
    tls: false,
    short: false,
    isLong: true,
    dataset,
    ...steps,
  }));
}

function underPuts(action: string, before?: Steps['prepare']): Steps {
  const args = ['--action', action, ...puts(20)];
  return loadWorkload('steady', 1, () => 1, args, before, LONG_TIMEOUT_MS);
}

/** Uses single puts, because both servers keep thousands of log entries in memory. */
function overwriteFifth(dataset: LargeDatabase): Steps['prepare'] {
  return async (cluster, scale) => {
    const keys = dataset.keysAt(scale);
    const args = ['--keys', String(keys), ...VALUES];
    const count = Math.ceil(keys / 5);
    const load = await startLoad(cluster, 'overwrite', 200, count, args, LONG_TIMEOUT_MS);
    await load.work().finally(() => load.end());
  };
}

/** A learner receives a snapshot and catches up. It is removed afterward. */
function join(putsPerSecond: number): Steps {
  let load: SteadyLoad | undefined;
  let leave: (() => Promise<void>) | undefined;
  return {
    prepare: async (cluster) => {
      load = await SteadyLoad.connect(cluster, puts(putsPerSecond));
    },
    run: async (cluster) => {
      if (load === undefined) throw new Error('not prepared');
      const leader = target(cluster);
      let timedOut = NaN;
      const sample = await load.around(async () => {
        const { member, id } = await addLearner(cluster);
        leave = async () => {
          await member.kill();
          cluster.members.pop();
          rmSync(member.dataDir, { recursive: true, force: true });
          await cluster.ctl('--command-timeout', '1m', 'member', 'remove', id);
          // Otherwise the next compaction would have more to remove, on the other server.
          if (putsPerSecond > 20) await runLoad('compact', leader);
        };
        const args = [...leader, '--member', member.clientUrl, '--timeout', JOIN_TIMEOUT];
        timedOut = (await runLoad('catch-up', args)).extra?.['timedOut'] ?? NaN;
      });
      return { ...sample, figures: { ...sample.figures, timedOut } };
    },
    finish: async () => {
      const ending = load;
      const leaving = leave;
      load = leave = undefined;
      await ending?.end();
      await leaving?.();
    },
  };
}

/** After etcd's turn, Binnacle writes a new index checkpoint in the background. */
async function checkpointWritten({ members }: Cluster): Promise<void> {
  for (let second = 0; second < CHECKPOINT_WAIT_SECONDS; second++) {
    const metrics = await (await fetch(`${members[0]!.clientUrl}/metrics`)).text();
    if (!/^binnacle_index_checkpoint_size_bytes 0$/m.test(metrics)) return;
    await sleep(1_000);
  }
}

/** The member stops immediately after a burst of puts, so it has a log to replay. */
function restart(signal: 'SIGKILL' | 'SIGTERM'): Steps {
  return {
    prepare: async (cluster, scale) => {
      await checkpointWritten(cluster);
      const keys = ['--prefix', `${randomUUID()}/`, '--keys', String(Math.ceil(2_000 * scale))];
      const writers = ['--per-txn', '1', '--writers', '100'];
      await runLoad('fill', [...target(cluster), ...keys, ...VALUES, ...writers]);
      const member = cluster.members[0]!;
      await member.stop(signal, LONG_TIMEOUT_MS);
      await evict(member.dataDir);
    },
    run: startOnce,
  };
}
