// What a member reports to `binnacle doctor` about why it, or a peer, does not serve. Only states
// that /metrics and the Status call cannot show are here. status/states.ts lists all of them.
import { formatId, type MemberId } from '../../../foundation/base/index.ts';
import type { ReportedState, StateReport } from '../../../foundation/wire/member-states.ts';
import type { Member } from '../member/member.ts';

/** `admission` is the wait for `StartExtras.beforeServing`. */
export type Phase = 'joining' | 'admission' | 'serving';

export function stateReport(member: Member, phase: Phase): StateReport {
  return {
    name: member.config.name,
    memberId: formatId(member.localId),
    states: statesOf(member, phase),
    stoppedPeers: member.stoppedPeers.list(),
    progress: {
      isLeader: member.isLeader,
      canCommit: member.progress.canCommit,
      voters: member.membership.voters().map(({ id, name }) => ({
        memberId: formatId(id),
        name,
        progress: member.progress.of(id),
      })),
    },
  };
}

function statesOf(member: Member, phase: Phase): ReportedState[] {
  const state = raftState(member) ?? startState(member, phase) ?? linkState(member);
  const states = state === undefined ? [] : [state];
  if (member.proposer.isSuspended) states.push({ code: 'writes-suspended', detail: '' });
  const { current } = member.state.stepDown;
  if (current !== undefined) {
    const cause = current.isSuperseded ? 'it was replaced by' : 'its successor is';
    states.push({ code: 'stepped-down', detail: `${cause} ${current.successor}` });
  }
  return states;
}

function raftState(member: Member): ReportedState | undefined {
  const { history, staleDiskCheck, snapshots } = member;
  const { conflict, lostEntries } = history;
  if (conflict !== undefined) return { code: 'history-conflict', detail: conflict };
  const waiting = staleDiskCheck.waiting;
  if (waiting !== undefined) {
    const detail = `waiting for ${namesOf(member, waiting.peers) || 'its peers'}`;
    if (waiting.loss === undefined) return { code: 'stale-disk-check', detail };
    return { code: 'stale-disk', detail: `${waiting.loss}; ${detail}` };
  }
  const { failure } = snapshots.receiver;
  if (failure !== undefined) return { code: 'snapshot-not-stored', detail: failure };
  if (snapshots.isInstalling) return { code: 'installing-snapshot', detail: '' };
  if (member.leader !== 0n) return undefined;
  const gap = lostEntries.gap ?? staleDiskCheck.gap;
  return gap === undefined ? undefined : { code: 'missing-entries', detail: gap };
}

function startState(member: Member, phase: Phase): ReportedState | undefined {
  if (phase === 'serving') return undefined;
  if (phase === 'admission') return { code: 'not-admitted', detail: '' };
  const { leader, appliedIndex, commitIndex } = member.raft();
  if (leader !== 0n)
    return {
      code: 'catching-up',
      detail: `it has applied ${appliedIndex} of ${commitIndex} entries`,
    };
  const unreachable = member.membership
    .voters()
    .map(({ id }) => id)
    .filter((id) => member.progress.of(id) === 'unreachable');
  const detail = unreachable.length === 0 ? '' : `it cannot reach ${namesOf(member, unreachable)}`;
  return { code: 'waiting-for-quorum', detail };
}

/** /metrics shows a stalled disk. A member that is cut off as well has a more pressing problem. */
function linkState({ progress }: Member): ReportedState | undefined {
  const { ownFault, obstacle, diskStalledMs } = progress;
  if (ownFault === undefined || ownFault !== obstacle || diskStalledMs > 0) return undefined;
  return { code: 'not-advancing', detail: ownFault };
}

function namesOf({ staleDiskCheck }: Member, ids: readonly MemberId[]): string {
  return ids
    .map((id) => staleDiskCheck.nameOf(id))
    .sort()
    .join(', ');
}
