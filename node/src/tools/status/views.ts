// Combines the views of all members that doctor has reached. Any one of them may be cut off, and
// doctor may itself be cut off from members that work.
import { formatId } from '../../foundation/base/index.ts';
import type { ProgressReport } from '../../foundation/wire/member-states.ts';
import { isMembers, titleOf } from './names.ts';
import type { EndpointObservation, Observation } from './observation.ts';
import { responds } from './rejections.ts';

export interface Voter {
  /** In hexadecimal. */
  readonly memberId: string;
  readonly name: string;
  /**
   * `stalled`: it runs, but does not store entries. `cut-off`: it runs, but is not part of the
   * quorum that serves. `hidden`: doctor cannot reach it, but the leader's entries do.
   */
  readonly state: 'working' | 'stalled' | 'cut-off' | 'hidden' | 'unreachable';
}

/** A member's report needs no login, so it shows a quorum when no read can. */
export const quorumServes = ({ hasQuorum, endpoints }: Observation): boolean =>
  hasQuorum || endpoints.some(({ report }) => report?.progress?.canCommit === true);

const WITHOUT_QUORUM = ['waiting-for-quorum', 'stale-disk-check', 'stale-disk', 'missing-entries'];

/** A failed query of doctor does not count: doctor itself may be slow or cut off. */
export const reportsNoQuorum = ({ endpoints }: Observation): boolean =>
  endpoints.some(
    ({ status, progress, report }) =>
      (status ?? progress)?.leader === 0n ||
      report?.progress?.canCommit === false ||
      report?.states.some(({ code }) => WITHOUT_QUORUM.includes(code)),
  );

/** Only the leader sees every member's acknowledgements, and it tells its followers. */
export function bestView({ endpoints }: Observation): ProgressReport | undefined {
  const rank = ({ report, isConfirmed }: EndpointObservation): number =>
    4 * Number(isConfirmed === true) +
    2 * Number(report?.progress?.canCommit) +
    Number(report?.progress?.isLeader);
  const views = endpoints.filter(({ report }) => report?.progress !== undefined);
  return views.sort((a, b) => rank(b) - rank(a))[0]?.report?.progress;
}

/** Empty if no member has named them. */
export function votersOf(seen: Observation): Voter[] {
  const view = bestView(seen);
  const listed = seen.members
    .filter(({ isLearner }) => !isLearner)
    .map((member) => ({
      memberId: formatId(member.id),
      name: titleOf(member),
      own: seen.endpoints.find((one) => responds(one) && isMembers(one, member)),
    }));
  const reported = (view?.voters ?? []).map(({ memberId, name }) => ({
    memberId,
    name: name || memberId,
    own: seen.endpoints.find(({ report }) => report?.memberId === memberId),
  }));
  return (seen.members.length > 0 ? listed : reported).map(({ memberId, name, own }) => {
    const theirs = view?.canCommit
      ? view.voters.find((one) => one.memberId === memberId)
      : undefined;
    return { memberId, name, state: stateOf(own, theirs?.progress, quorumServes(seen)) };
  });
}

function stateOf(
  own: EndpointObservation | undefined,
  inQuorum: ProgressReport['voters'][number]['progress'] | undefined,
  hasLeader: boolean,
): Voter['state'] {
  if (own === undefined) return inQuorum === 'advancing' ? 'hidden' : 'unreachable';
  const codes = own.report?.states.map(({ code }) => code) ?? [];
  if (own.disk === 'stalled' || codes.includes('not-advancing')) return 'stalled';
  const isLeaderless = (own.status ?? own.progress)?.leader === 0n;
  if (hasLeader && (isLeaderless || inQuorum === 'unreachable')) return 'cut-off';
  return inQuorum === 'stalled' ? 'stalled' : 'working';
}
