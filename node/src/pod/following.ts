// What the record's order to restore or recover asks of a pod (kubernetes/cluster-record.ts). It may have come too late, or from an operator who did not
// see the members that live.
import type { DiskState } from './disk.ts';
import { type ClusterRecord, type DataMark, isSameData, isSurvivor } from '../kubernetes/index.ts';
import type { MembershipAnswer, PeerReport } from './situation.ts';

type Data = DataMark & Pick<Extract<DiskState, { kind: 'data' }>, 'staged'>;

/**
 * How the pod `name` follows the order. Undefined: not at all, for there is none, it is another pod's to begin, or the cluster lives
 * on without it.
 */
export function stepToFollow(
  name: string,
  data: Data,
  record: ClusterRecord,
  peers: readonly PeerReport[],
): 'restore' | 'recover' | undefined {
  const { order } = record;
  const present = membersOn(record, peers);
  if (order === null || present.some(({ answer }) => answer.isConfirmed)) return undefined;
  if (data.staged !== undefined && isSameData(order, data.staged)) return 'restore';
  if (!isSurvivor(record, name, data)) return undefined;
  const names = present.map((member) => member.name);
  if (isSameData(record, data)) names.push(name);
  return order.force === true || !canElectLeader(names, present) ? 'recover' : undefined;
}

interface Present {
  readonly name: string;
  readonly answer: MembershipAnswer;
}

function canElectLeader(names: readonly string[], present: readonly Present[]): boolean {
  const newest = present.toSorted((a, b) => b.answer.appliedIndex - a.answer.appliedIndex)[0];
  const voters = newest?.answer.members.filter(({ isLearner }) => !isLearner) ?? [];
  return 2 * voters.filter((voter) => names.includes(voter.name)).length > voters.length;
}

/** The members that run on the data that counts. */
function membersOn(record: ClusterRecord, peers: readonly PeerReport[]): Present[] {
  return peers.flatMap(({ name, state }) =>
    state.kind === 'running' && isSameData(record, state.answer)
      ? [{ name, answer: state.answer }]
      : [],
  );
}
