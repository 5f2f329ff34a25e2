/**
 * A fourth member joins a busy cluster whose log has been truncated. It receives a snapshot,
 * catches up, and is promoted.
 */
import type { Cluster, Sample, Workload } from '../lib/workload.ts';
import type { TestMember } from '../../support/member.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { fillBig } from './stalls.ts';
import { runLoad, SteadyLoad } from './run-load.ts';

const KEYS = 200_000;
const JOIN_TIMEOUT_MS = 5 * 60_000;

export function snapshotWorkload(): Workload {
  let load: SteadyLoad | undefined;
  return {
    name: 'snapshot-to-new-member',
    group: 'snapshot',
    members: 3,
    tls: false,
    short: false,
    ownCluster: { flags: ['--snapshot-count', '500', '--snapshot-catchup-entries', '100'] },
    prepare: async (cluster, scale) => {
      await fillBig(cluster, Math.ceil(KEYS * scale));
      load = await SteadyLoad.connect(cluster, ['--rate', '500']);
    },
    run: async (cluster) => {
      if (load === undefined) throw new Error('not prepared');
      return join(cluster, load);
    },
    finish: async () => {
      await load?.end();
      load = undefined;
    },
  };
}

async function join(cluster: Cluster, load: SteadyLoad): Promise<Sample> {
  let joinedMs = NaN;
  const sample = await load.around(async () => {
    const began = performance.now();
    await addAndPromote(cluster);
    joinedMs = performance.now() - began;
  });
  const { longestStallMs, ...figures } = sample.figures ?? {};
  return { ...sample, figures: { ...figures, joinedMs, clientsStallMs: longestStallMs ?? NaN } };
}

/** Adds a learner and starts it. */
export async function addLearner(cluster: Cluster): Promise<{ member: TestMember; id: string }> {
  const endpoints = ['--endpoints', cluster.endpoints.join(',')];
  const member = await cluster.join(`m${cluster.members.length + 1}`);
  const output = await cluster.ctl(
    ...[...endpoints, 'member', 'add', member.name, '--learner', '--peer-urls', member.peerUrl],
  );
  member.start();
  return { member, id: /Member\s+([0-9a-f]+) added/.exec(output)?.[1] ?? '' };
}

async function addAndPromote(cluster: Cluster): Promise<void> {
  const endpoints = ['--endpoints', cluster.endpoints.join(',')];
  const { member, id } = await addLearner(cluster);
  await eventually(
    'a promotion',
    async () => {
      const outcome = await cluster.etcdctl([...endpoints, 'member', 'promote', id]);
      return outcome.code === 0 ? true : undefined;
    },
    JOIN_TIMEOUT_MS,
  );
  await runLoad('first-read', ['--endpoints', member.clientUrl, ...cluster.clientFlags]);
}
