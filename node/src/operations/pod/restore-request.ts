// Decides what a pod does about a restore or recovery request in the cluster state ConfigMap. The
// request may be stale, or come from an operator who could not see the surviving members.
import type { DiskState } from './disk.ts';
import { type ClusterRecord, type DataMark, isSameData, isSurvivor } from '../kubernetes/index.ts';
import type { MembershipResponse, PeerReport } from './situation.ts';

type Data = DataMark & Pick<Extract<DiskState, { kind: 'data' }>, 'staged'>;

/**
 * Returns undefined if there is no request, another pod must start it, or the cluster is healthy
 * without it.
 */
export function requestedStep(
  name: string,
  data: Data,
  record: ClusterRecord,
  peers: readonly PeerReport[],
): 'restore' | 'recover' | undefined {
  const { order } = record;
  const running = membersOn(record, peers);
  if (order === null || running.some(({ response }) => response.isConfirmed)) return undefined;
  if (data.staged !== undefined && isSameData(order, data.staged)) return 'restore';
  if (!isSurvivor(record, name, data)) return undefined;
  const names = running.map((member) => member.name);
  if (isSameData(record, data)) names.push(name);
  return order.force === true || !canElectLeader(names, running) ? 'recover' : undefined;
}

interface RunningPeer {
  readonly name: string;
  readonly response: MembershipResponse;
}

function canElectLeader(names: readonly string[], running: readonly RunningPeer[]): boolean {
  const newest = running.toSorted((a, b) => b.response.appliedIndex - a.response.appliedIndex)[0];
  const voters = newest?.response.members.filter(({ isLearner }) => !isLearner) ?? [];
  return 2 * voters.filter((voter) => names.includes(voter.name)).length > voters.length;
}

/** The members that are running on the current data. */
function membersOn(record: ClusterRecord, peers: readonly PeerReport[]): RunningPeer[] {
  return peers.flatMap(({ name, state }) =>
    state.kind === 'running' && isSameData(record, state.response)
      ? [{ name, response: state.response }]
      : [],
  );
}
