// The operator's steps that the recoveries share.
import { ClusterService } from '../../../node/src/foundation/wire/gen/rpc.ts';
import { SimClient } from '../clients/index.ts';
import { peerUrlOf } from '../cluster/directory.ts';
import type { Host } from '../cluster/host.ts';
import type { Trial } from './trial.ts';

/** The log is compacted after a few entries, and the database is committed often. */
export const SHORT_LOG = {
  'snapshot-count': '8',
  'snapshot-catchup-entries': '4',
  'backend-batch-interval': '20ms',
  'max-wals': '1',
} as const;

/** Enough writes for a member with `SHORT_LOG` to need a snapshot. */
export const WRITES_BEYOND_LOG = 130;

export function clientOf(trial: Trial): SimClient {
  const { cluster, scheduler } = trial;
  return new SimClient({
    name: 'operator',
    cluster,
    network: cluster.network,
    scheduler,
    unexpected: (host, path, error) => trial.violated(`${host} ${path}: ${String(error)}`),
  });
}

/** Gives the host the flags that `member add` prints. */
export function setJoinFlags(trial: Trial, host: Host): void {
  const hosts = new Set([...trial.memberHosts, host]);
  const initialCluster = [...hosts].map(({ name }) => `${name}=${peerUrlOf(name)}`).join(',');
  host.entry = { initialCluster, state: 'existing', token: 'sim' };
}

/** Adds a voter without starting it. */
export async function addMember(trial: Trial, host: Host): Promise<void> {
  const request = { peerUrls: [peerUrlOf(host.name)] };
  await trial.result(clientOf(trial).call(trial.leader.name, ClusterService.memberAdd, request));
  setJoinFlags(trial, host);
  // A peer that has not applied the change yet would return the previous member list.
  await trial.forMs(100);
}

/** Adds members one at a time, with writes in between. */
export async function growTo(trial: Trial, members: number): Promise<void> {
  await trial.fill(3);
  for (const host of trial.cluster.hosts.slice(trial.memberHosts.length, members)) {
    await addMember(trial, host);
    await trial.startAll();
    await trial.fill(3);
  }
}

export function followersOf(trial: Trial): Host[] {
  return trial.memberHosts.filter((host) => host !== trial.leader);
}

/** Whether the host serves, and has on its disk everything that the leader has committed. */
export function hasCaughtUp(trial: Trial, { process }: Host): boolean {
  const commitIndex = trial.cluster.leader()?.process?.member?.raft().commitIndex ?? Infinity;
  if (process?.isServing !== true || process.member === undefined) return false;
  const { member } = process;
  return Math.min(member.raft().appliedIndex, member.replica.log.durable) >= commitIndex;
}
