// Whether the cluster can commit, and with how much margin. Only this file advises a recovery from
// the loss of quorum, never while a quorum serves, and never only because doctor's queries fail.
import { formatId } from '../../foundation/base/index.ts';
import { DEGRADED, type Finding } from './finding.ts';
import { podProblemOf } from './member-pods.ts';
import { stopOf } from './member-states.ts';
import { nameOf } from './names.ts';
import type { EndpointObservation, Observation } from './observation.ts';
import { responds } from './rejections.ts';
import { bestView, quorumServes, reportsNoQuorum, votersOf, type Voter } from './views.ts';

const SEE_MEMBERS = 'follow the advice for the individual members';
const NO_LOGIN = 'so it serves only serializable reads and accepts no login';
const START_OTHERS = 'start the other members, and check that the peer port is open between them';
const CHECK_AGAIN =
  'check the network and the load of this machine, and run `binnacle doctor` again, also on another machine';

const READ_FAILED: Finding = {
  severity: 'critical',
  what: 'a linearizable read failed, but no member reports the loss of its leader',
  advice: CHECK_AGAIN,
};

const hasOwnState = ({ report }: EndpointObservation): boolean => Boolean(report?.states.length);

export function quorumFindings(seen: Observation): Finding[] {
  const findings = voterFindings(seen);
  // A pod with an empty volume is reachable, but waits for a quorum before it joins.
  const waiting = seen.endpoints.filter(({ report }) =>
    report?.states.some(({ code }) => code === 'loading'),
  );
  const isAdvised = findings.some(({ advice }) => advice.includes('`binnacle recover`'));
  if (waiting.length === 0 || quorumServes(seen) || isAdvised) return findings;
  const what = 'no quorum was found, and a member without data cannot start until there is one';
  const isEvident = reportsNoQuorum(seen) || seen.endpoints.every(responds);
  const next = isEvident ? recovery('the disks of most members are') : `Otherwise, ${CHECK_AGAIN}`;
  const advice = `wait if the members are loading their data. ${next}`;
  return [...findings, { severity: 'warning', what, advice }];
}

function voterFindings(seen: Observation): Finding[] {
  const voters = votersOf(seen);
  // A rejected request says nothing about quorum.
  const isRejected = seen.endpoints.some((one) => one.needsLogin || one.audit?.isBlocking);
  const olderHasLeader = seen.endpoints.some(
    ({ report, progress }) => !report?.progress && progress?.leader,
  );
  const isUnknown = isRejected && !quorumServes(seen) && (olderHasLeader || !bestView(seen));
  if (voters.length === 0 || isUnknown) return endpointFindings(seen);
  const needed = Math.floor(voters.length / 2) + 1;
  const working = having(voters, 'working', 'hidden').length;
  const unreachable = having(voters, 'unreachable').length;
  if (!quorumServes(seen)) {
    if (voters.length - unreachable < needed) return [quorumLost(seen, voters, needed)];
    if (working < needed) return [noCommit(voters, needed)];
    const isReported = reportsNoQuorum(seen) || seen.endpoints.some(hasOwnState);
    return [isReported ? noLeader(seen, voters) : READ_FAILED];
  }
  const view = bestView(seen);
  // Reads need no disk, so they prove only that there is a leader. Listing alarms is a log entry,
  // which shows whether members that doctor cannot reach still make up the quorum.
  const lacksVoters =
    working < needed && (view?.canCommit === true || seen.alarmsError !== undefined);
  const isStuck = lacksVoters || (view?.isLeader === true && !view.canCommit);
  const margin = isStuck
    ? [noCommit(voters, needed)]
    : marginFindings(seen, voters, working - needed);
  return [...margin, ...hiddenFindings(seen, voters)];
}

function quorumLost(seen: Observation, voters: readonly Voter[], needed: number): Finding {
  const down = having(voters, 'unreachable');
  const count = `${voters.length - down.length} of ${voters.length} voting members are reachable, but ${needed} are required. Unreachable: ${namesOf(down)}`;
  const unexplained = withoutReason(seen, down);
  if (!reportsNoQuorum(seen) && unexplained.length > 0)
    return {
      severity: 'warning',
      what: `a quorum could not be confirmed from here, but no member reports its loss: ${count}`,
      advice: adviceFor(
        seen,
        down,
        `check that ${areText(unexplained, 'running')}; ${CHECK_AGAIN}`,
      ),
    };
  const [its, those] =
    unexplained.length === 1 ? ['its disk', 'that disk is'] : ['their disks', 'those disks are'];
  if (seen.members.length === 0) {
    // Without a login there is no member list, so doctor has tried only the given endpoints.
    const wereTried = seen.endpoints.filter((one) => !responds(one)).length >= down.length;
    const others = `${wereTried ? 'Unreachable' : 'Not checked'}: ${namesOf(down)}`;
    const up = namesOf(having(voters, 'working', 'stalled')) || 'the member';
    return {
      severity: 'critical',
      effect: 'no-quorum',
      what: `${up} has no leader, ${NO_LOGIN}. ${others}`,
      advice: wereTried
        ? `${START_OTHERS}. ${recovery(those)}`
        : `run \`binnacle doctor\` with the --endpoints of all members. If they are down, ${START_OTHERS}; see docs/alerts/no-leader.md`,
    };
  }
  const restart = `restart ${namesOf(unexplained)} with ${its}, which loses no data. ${recovery(those)}`;
  // A pod whose local volume was on a lost node never runs again.
  const lostVolumes =
    unexplained.length === 0 && withPodProblem(seen, down).length > 0
      ? '. If their volumes are permanently lost, see docs/tasks/disaster-recovery.md'
      : '';
  return {
    severity: 'critical',
    effect: 'no-quorum',
    what: `quorum is lost: ${count}`,
    advice: adviceFor(seen, down, restart) + lostVolumes,
  };
}

/** Members that doctor cannot reach may be a quorum that serves other clients. */
const recovery = (those: string): string =>
  `If this machine may be the one that is cut off, run \`binnacle doctor\` on another first. Only if ${those} permanently lost, run \`binnacle recover\` to continue from the newest remaining disk`;

function noCommit(voters: readonly Voter[], needed: number): Finding {
  const working = having(voters, 'working', 'hidden').length;
  const count = `${working} of ${voters.length} voting members store entries, but ${needed} are required`;
  return {
    severity: 'critical',
    effect: 'no-quorum',
    what: `the cluster cannot commit writes: ${working < needed ? `${count}. ${faultsOf(voters)}` : 'the leader gets no acknowledgements from a quorum'}`,
    advice:
      'start the members that are down, and check the disks and links of the others. Do not stop or remove a member that works',
  };
}

function noLeader(seen: Observation, voters: readonly Voter[]): Finding {
  const reachable = voters.length - having(voters, 'unreachable').length;
  return {
    severity: 'critical',
    effect: 'no-quorum',
    what: `${reachable} of ${voters.length} voting members are reachable, but they have no leader`,
    advice: seen.endpoints.some(hasOwnState)
      ? SEE_MEMBERS
      : 'the members cannot reach each other: search their logs for "rejected", "timeout" and certificate errors, and check that the peer port (2380) is open between them',
  };
}

function marginFindings(seen: Observation, voters: readonly Voter[], spare: number): Finding[] {
  const faults = faultsOf(voters);
  if (faults === '') return [];
  const down = having(voters, 'unreachable');
  if (spare < 0)
    return [
      {
        severity: 'warning',
        ...DEGRADED,
        what: `${faults} from here, but the cluster has a quorum`,
        advice: 'check their client URLs and the network from this machine',
      },
    ];
  const margin =
    spare === 0
      ? 'one more failure will make the cluster unavailable'
      : `the cluster can tolerate ${spare} more ${spare === 1 ? 'failure' : 'failures'}`;
  // Without the leader's view, a member that is unreachable from here may be working.
  const restart =
    bestView(seen)?.canCommit === true
      ? 'restart the member; if its disk is lost, remove it and add it again with an empty disk (automatic on Kubernetes)'
      : 'check that the member is running and reachable from this machine; see docs/tasks/troubleshooting.md';
  const advice =
    down.length === 0
      ? 'check the disk and the peer links of each such member; see docs/tasks/troubleshooting.md'
      : adviceFor(seen, down, restart);
  return [{ severity: 'warning', what: `${faults}; ${margin}`, advice, ...DEGRADED }];
}

function hiddenFindings(seen: Observation, voters: readonly Voter[]): Finding[] {
  const hidden = having(voters, 'hidden');
  if (hidden.length === 0 || seen.endpoints.some((one) => one.handshakeError)) return [];
  // Without the member list, doctor has tried only the given endpoints.
  if (seen.members.length === 0) return unreachableEndpoints(seen);
  return [
    {
      severity: 'warning',
      ...DEGRADED,
      what: `${areText(hidden, 'unreachable')} from here, but not from the leader`,
      advice: 'check the advertised client URLs and the network from this machine',
    },
  ];
}

/** For etcd, which names no members without a login. A login needs a quorum. */
function endpointFindings(seen: Observation): Finding[] {
  const leaderless = seen.endpoints
    .filter(({ progress }) => progress?.leader === 0n)
    .map((one): Finding => ({
      severity: 'critical',
      ...DEGRADED,
      what: `${nameOf(one, [])} has no leader, ${NO_LOGIN}`,
      advice: `${START_OTHERS}; see docs/alerts/no-leader.md`,
    }));
  return [...leaderless, ...unreachableEndpoints(seen)];
}

function unreachableEndpoints({ endpoints }: Observation): Finding[] {
  return endpoints
    .filter((one) => !responds(one))
    .map(({ endpoint, error }) => ({
      severity: 'warning',
      ...DEGRADED,
      what: `${endpoint} is unreachable: ${error ?? 'no response'}`,
      advice: 'check that the member is running',
    }));
}

/** A restart does not help a member that has exited with a reason, or whose pod does not run. */
function withoutReason(seen: Observation, down: readonly Voter[]): Voter[] {
  return down.filter(({ memberId, name }) => {
    const member = seen.members.find(({ id }) => formatId(id) === memberId);
    return (podProblemOf(name, seen) ?? (member && stopOf(member, seen))) === undefined;
  });
}

const withPodProblem = (seen: Observation, down: readonly Voter[]): Voter[] =>
  down.filter(({ name }) => podProblemOf(name, seen) !== undefined);

/** @param otherwise the advice for members that are down for no known reason */
function adviceFor(seen: Observation, down: readonly Voter[], otherwise: string): string {
  const pods = withPodProblem(seen, down);
  const isExplained = withoutReason(seen, down).length === 0;
  if (pods.length === 0) return isExplained ? SEE_MEMBERS : otherwise;
  const cause = `Kubernetes is not running ${namesOf(pods)}: follow the advice for ${pods.length === 1 ? 'its pod' : 'their pods'}`;
  return isExplained ? cause : `${cause}. For the rest, ${otherwise}`;
}

function faultsOf(voters: readonly Voter[]): string {
  return [
    areText(having(voters, 'unreachable'), 'unreachable'),
    areText(having(voters, 'stalled'), 'stalled'),
    areText(having(voters, 'cut-off'), 'cut off from the leader'),
  ]
    .filter((text) => text !== '')
    .join(', and ');
}

const having = (voters: readonly Voter[], ...states: Voter['state'][]): Voter[] =>
  voters.filter(({ state }) => states.includes(state));

const namesOf = (voters: readonly Voter[]): string =>
  voters
    .map(({ name }) => name)
    .sort()
    .join(', ');

const areText = (voters: readonly Voter[], text: string): string =>
  voters.length === 0 ? '' : `${namesOf(voters)} ${voters.length === 1 ? 'is' : 'are'} ${text}`;
