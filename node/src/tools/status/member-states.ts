// Detects the states of states.ts in what the members have reported.
import { formatId, sizeText } from '../../foundation/base/index.ts';
import type { Alarm, Member } from '../../foundation/client/index.ts';
import type { StoppedPeer } from '../../foundation/wire/member-states.ts';
import { isMembers, nameOf, titleOf } from './names.ts';
import type { EndpointObservation, Observation } from './observation.ts';
import { isReachable } from './rejections.ts';
import { quorumServes, votersOf } from './views.ts';
import { stateFinding, type Finding } from './finding.ts';
import { FREE_MEMORY, STATES } from './states.ts';

/** Rejections start slightly below 1, because the request itself counts too. */
const MEMORY_FULL = 0.98;
const MEMORY_WARNING = 0.8;
const QUOTA_FULL = 0.8;
const WAITING_FOR_PEERS = ['waiting-for-quorum', 'stale-disk-check', 'stale-disk'];
/** As in etcd. */
export const MAX_UNAPPLIED_ENTRIES = 5_000;

export function stateFindings(seen: Observation): Finding[] {
  const revision = Math.max(0, ...seen.endpoints.map(({ status }) => status?.header.revision ?? 0));
  const findings = [
    ...seen.endpoints.flatMap((one) => endpointFindings(one, seen)),
    ...seen.members.flatMap((member) => {
      const stopped = stopOf(member, seen);
      return stopped ? stateFinding(titleOf(member), stopped.code, stopped.detail) : [];
    }),
    ...seen.members.filter((one) => isCatchingUpAsLearner(one, seen)).map(learnerFinding),
    ...seen.alarms.map((alarm) => alarmFinding(alarm, seen)),
  ];
  if (revision === 0) return findings;
  return findings.map((one) => ({ ...one, advice: one.advice.replace('REVISION', `${revision}`) }));
}

/** Why an unreachable member has exited, if it has told a peer. */
export function stopOf(member: Member, seen: Observation): StoppedPeer | undefined {
  if (isReachable(seen, member)) return undefined;
  return seen.endpoints
    .flatMap(({ report }) => report?.stoppedPeers ?? [])
    .find(({ memberId }) => memberId === formatId(member.id));
}

function endpointFindings(one: EndpointObservation, seen: Observation): Finding[] {
  const { status = one.progress, report, audit, disk, rejections } = one;
  const name = nameOf(one, seen.members);
  const reported = report?.states ?? [];
  const findings = reported.map(({ code, detail }) =>
    withPeersKnown(stateFinding(name, code, detail), seen),
  );
  const add = (...state: [Parameters<typeof stateFinding>[1], string?]): void =>
    void findings.push(stateFinding(name, ...state));
  const warn = (what: string, advice: string): void =>
    void findings.push({ severity: 'warning', what, advice });
  if (status?.leader === 0n && quorumServes(seen) && reported.length === 0) add('no-leader');
  const unapplied = status === undefined ? 0 : status.raftIndex - status.raftAppliedIndex;
  if (unapplied > MAX_UNAPPLIED_ENTRIES) add('apply-backlog', `${unapplied} committed entries`);
  if (disk === 'stalled') add('disk-stalled');
  const slow = `the disk of ${name} is slow: syncs take 100 ms or more, which delays writes through this member`;
  if (disk === 'slow') warn(slow, STATES['disk-stalled'].advice);
  const dropped = `${one.endpoint}: ${audit?.reason}. Records are queued in memory, then dropped`;
  if (audit?.isBlocking === true) add('audit-blocking', audit.reason);
  else if (audit !== undefined) warn(dropped, STATES['audit-blocking'].advice);
  if (rejections === undefined) return findings;
  const { memoryUsage, forMemory, forLimits } = rejections;
  const usage = `${Math.round(100 * memoryUsage)}% of the memory for keys is used`;
  if (memoryUsage >= MEMORY_FULL) add('memory-full', usage);
  else if (forMemory > 0) add('memory-rejections', String(forMemory));
  if (forLimits > 0) add('limit-rejections', String(forLimits));
  if (memoryUsage >= MEMORY_WARNING && memoryUsage < MEMORY_FULL)
    warn(
      `${name}: ${usage}; at 100% it rejects writes that add keys or leases`,
      `${FREE_MEMORY}; see docs/alerts/memory-near-limit.md`,
    );
  return findings;
}

/** A member cannot tell whether its peers are down or it is cut off, but doctor may see them. */
function withPeersKnown(finding: Finding, seen: Observation): Finding {
  if (!WAITING_FOR_PEERS.includes(finding.state ?? '')) return finding;
  const voters = votersOf(seen);
  const allRun = voters.length > 1 && voters.every(({ state }) => state !== 'unreachable');
  const hasItsQuorum = finding.state === 'waiting-for-quorum' && quorumServes(seen);
  if (!allRun && !hasItsQuorum) return finding;
  const fact = hasItsQuorum ? 'the other members have a quorum' : 'the other members are running';
  return {
    ...finding,
    advice: `${fact}, so ${STATES['no-leader'].advice}, and that the peer port is open`,
  };
}

/** The advice to wait is wrong for a learner that cannot store the snapshot. */
function isCatchingUpAsLearner(member: Member, { endpoints }: Observation): boolean {
  const states = endpoints.find((one) => isMembers(one, member))?.report?.states ?? [];
  const isBlocked = states.some(({ code }) => code === 'snapshot-not-stored');
  return member.isLearner && member.name !== '' && !isBlocked;
}

function learnerFinding(learner: Member): Finding {
  const finding = stateFinding(titleOf(learner), 'learner');
  return { ...finding, advice: finding.advice.replace('ID', formatId(learner.id)) };
}

function alarmFinding({ memberId, alarm }: Alarm, seen: Observation): Finding {
  const member = seen.members.find((one) => one.id === memberId);
  const name = member === undefined ? formatId(memberId) : titleOf(member);
  if (alarm === 'nospace') {
    const own = seen.endpoints.find(({ status }) => status?.header.memberId === memberId);
    return noSpaceFinding(name, own);
  }
  if (memberId !== 0n) return stateFinding(name, 'corrupt');
  return {
    severity: 'critical',
    what: "CORRUPT is raised for the whole cluster: the members' data differs, and no majority agrees",
    advice:
      'before removing any member, back up each version of the data (`binnacle ctl endpoint hashkv --cluster` shows which members agree); or restore the last verified backup with `binnacle restore --in-place --no-safety-backup`',
    state: 'corrupt',
  };
}

/** The alarm does not record its cause. Without a memory metric, as from etcd, it is the quota. */
function noSpaceFinding(name: string, own: EndpointObservation | undefined): Finding {
  const { status, rejections } = own ?? {};
  if (status === undefined || rejections === undefined) return stateFinding(name, 'nospace-quota');
  const { dbSize, dbSizeQuota } = status;
  const size = `its database is ${sizeText(dbSize)}, and the quota ${sizeText(dbSizeQuota)}`;
  if (dbSizeQuota > 0 && dbSize >= QUOTA_FULL * dbSizeQuota)
    return stateFinding(name, 'nospace-quota', size);
  if (rejections.memoryUsage >= MEMORY_FULL) return stateFinding(name, 'nospace-memory');
  return stateFinding(name, 'nospace-resolved', size);
}
