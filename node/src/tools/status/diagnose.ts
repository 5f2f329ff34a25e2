// Derives findings and advice from an observation, as a pure function.
import { formatId, sizeText, shellWord } from '../../foundation/base/index.ts';
import { leaderZoneRisks, placementRisks } from '../../operations/kubernetes/index.ts';
import { archiveFindings } from './archive.ts';
import { backupFindings } from './backups.ts';
import { certificateFindings } from './certificates.ts';
import { clockFindings } from './clocks.ts';
import { dataCheckFindings } from './data-check.ts';
import { handshakeFindings } from './handshakes.ts';
import { linkFindings } from './links.ts';
import { podFindings } from './member-pods.ts';
import { MAX_UNAPPLIED_ENTRIES, stateFindings } from './member-states.ts';
import { nameOf } from './names.ts';
import type { EndpointObservation, Observation } from './observation.ts';
import { hasCertificateError, peerCertificateFindings } from './peer-certificates.ts';
import { quorumFindings } from './quorum.ts';
import { isReachable, loginFindings, responds } from './rejections.ts';
import { hasSteppedDown, isFollowing, laggardFindings, standbyFindings } from './standby.ts';
import { bestView, quorumServes } from './views.ts';
import { DEGRADED, type Finding } from './finding.ts';
import type { Severity } from './states.ts';

const QUOTA_WARNING = 0.8;
/** The amount of unused space that justifies defragmentation. */
const FRAGMENTED_BYTES = 100 * 2 ** 20;
const BEHIND_ENTRIES = 1_000;
const SLOW_MS = 500;
const ORDER: readonly Severity[] = ['critical', 'warning', 'note'];

const bySeverity = (a: Finding, b: Finding): number =>
  ORDER.indexOf(a.severity) - ORDER.indexOf(b.severity);

/** Returns the most severe findings first; empty for a healthy cluster. */
export function diagnose(seen: Observation): Finding[] {
  if (isFollowing(seen)) return [...podFindings(seen), ...standbyFindings(seen)].sort(bySeverity);
  const responded = seen.endpoints.filter((one) => one.status !== undefined);
  const handshakes = handshakeFindings(seen);
  if (!seen.endpoints.some(responds))
    return [...(handshakes.length > 0 ? handshakes : [allUnreachable(seen)]), ...podFindings(seen)];
  const findings = [
    // First, because the states and the loss of quorum that it causes are only symptoms.
    ...peerCertificateFindings(seen),
    ...podFindings(seen),
    ...stateFindings(seen),
    ...loginFindings(seen.endpoints),
    ...handshakes,
    // A member that fails the handshake would count as down, unless another reports that it works.
    ...(handshakes.length > 0 && bestView(seen)?.canCommit !== true ? [] : quorumFindings(seen)),
    ...(seen.members.length > 0 ? membership(seen) : []),
    ...laggardFindings(seen),
    ...linkFindings(seen),
    ...dataFindings(responded),
    ...seen.endpoints.flatMap((one) => dataCheckFindings(one, seen)),
    ...responded.flatMap((one) => member(one, nameOf(one, seen.members))),
    ...certificateFindings(seen),
    ...clockFindings(seen),
    // A cluster that has stepped down takes no backups.
    ...(hasSteppedDown(seen) ? [] : backupFindings(seen)),
    ...archiveFindings(seen),
    ...placementRisks(seen.nodes ?? []),
    ...leaderZoneRisks(seen.leaderZones ?? [], seen.nodes ?? [], seen.namespace ?? ''),
  ];
  if (findings.every(({ severity }) => severity === 'note')) findings.push(...unchecked(seen));
  return findings.sort(bySeverity);
}

/** Failed queries that no other finding explains. */
function unchecked({ alarmsError, endpoints, members }: Observation): Finding[] {
  const advice = 'run `binnacle doctor` again, as root if authentication is enabled';
  const findings = endpoints
    .filter(({ hashError, status }) => hashError !== undefined && status?.isLearner === false)
    .map((one): Finding => {
      const what = `the data of ${nameOf(one, members)} was not compared: ${one.hashError}`;
      return { severity: 'note', what, advice };
    });
  if (alarmsError !== undefined)
    findings.push({ severity: 'warning', what: `failed to list alarms: ${alarmsError}`, advice });
  return findings;
}

/** Only doctor's own queries have failed, which is no evidence that data is lost. */
function allUnreachable(seen: Observation): Finding {
  const reasons = seen.endpoints.map(
    ({ endpoint, error }) => `${endpoint}: ${error ?? 'no response'}`,
  );
  if (quorumServes(seen))
    return {
      severity: 'warning',
      what: `the cluster reports that it commits writes, but no member returned its status. ${reasons.join('; ')}`,
      advice: 'check the load on the members and on this machine, and run `binnacle doctor` again',
    };
  const isTls = reasons.some((reason) => /certificate|tls|ssl|wrong version number/i.test(reason));
  return {
    severity: 'critical',
    what: `no member is reachable from here, so the state of the cluster is unknown. ${reasons.join('; ')}`,
    advice: isTls
      ? 'use certificates that the cluster trusts (--cacert, --cert, --key) and the correct scheme in --endpoints'
      : 'check that the members are running and that --endpoints lists their client URLs. They may still serve other clients, so run `binnacle doctor` again, also on another machine. A member that has exited logs the reason; see docs/tasks/troubleshooting.md',
  };
}

function membership(seen: Observation): Finding[] {
  const findings: Finding[] = [];
  const voters = seen.members.filter((one) => !one.isLearner);
  if (voters.length === 1) {
    findings.push({
      severity: 'note',
      what: 'there is only one voting member: the cluster is unavailable whenever it is down, and its disk is the only copy of the data',
      advice: 'run 3 members',
    });
  } else if (voters.length % 2 === 0) {
    findings.push({
      severity: 'warning',
      what: `${voters.length} voting members tolerate no more failures than ${voters.length - 1}, and add one more member that can fail`,
      advice: `run ${voters.length - 1} or ${voters.length + 1} members`,
    });
  }
  for (const absent of seen.members.filter((one) => one.name === '')) {
    if (isReachable(seen, absent) || hasCertificateError(seen, absent.peerUrls)) continue;
    findings.push({
      severity: 'warning',
      ...DEGRADED,
      what: `member ${formatId(absent.id)} (${absent.peerUrls.join(',')}) was added but never started${absent.isLearner ? '' : '; it counts towards quorum'}`,
      advice: `start it with --initial-cluster-state existing, or run \`binnacle ctl member remove ${formatId(absent.id)}\``,
    });
  }
  return [...findings, ...leaders(seen)];
}

function leaders({ endpoints }: Observation): Finding[] {
  const named = new Set<bigint>();
  for (const { status } of endpoints) {
    if (status !== undefined && status.leader !== 0n) named.add(status.leader);
  }
  if (named.size < 2) return [];
  return [
    {
      severity: 'warning',
      what: `the members report different leaders: ${[...named].map(formatId).join(', ')}`,
      advice:
        'check again in a few seconds; if this persists, some members cannot reach the others, or the endpoints belong to different clusters',
    },
  ];
}

/** All members must have the same hash at the same revision. */
export const dataFindings = (endpoints: readonly EndpointObservation[]): Finding[] =>
  comparableGroups(endpoints).flatMap(difference);

/** Identical data hashes differently while a compaction has reached only some members. */
export function comparableGroups(endpoints: readonly EndpointObservation[]) {
  const groups = Map.groupBy(
    endpoints.filter((one) => one.hash !== undefined),
    ({ hash }) => `${hash?.hashRevision} ${hash?.compactRevision}`,
  );
  return [...groups.values()];
}

function difference(hashed: readonly EndpointObservation[]): Finding[] {
  const groups = Map.groupBy(hashed, ({ hash }) => hash?.hash);
  if (groups.size < 2 || hashed.every((one) => one.isHashAmbiguous)) return [];
  const parts = [...groups.values()].map((group) => group.map((one) => one.endpoint).join(', '));
  return [
    {
      severity: 'critical',
      ...DEGRADED,
      what: `the members' data differs at revision ${hashed[0]?.hash?.hashRevision}: ${parts.join(' | ')}`,
      advice:
        'back up each version of the data, then remove the member in the minority and add it again with an empty disk',
    },
  ];
}

function member(one: EndpointObservation, name: string): Finding[] {
  const { status, tookMs } = one;
  if (status === undefined) return [];
  const findings: Finding[] = [];
  const warn = (what: string, advice: string): void =>
    void findings.push({ severity: 'warning', what: `${name}: ${what}`, advice });
  const { dbSize, dbSizeInUse, dbSizeQuota } = status;
  if (dbSizeQuota > 0 && dbSize > dbSizeQuota * QUOTA_WARNING) {
    const percent = Math.round((dbSize / dbSizeQuota) * 100);
    warn(
      `the database size is ${sizeText(dbSize)}, ${percent}% of its quota; at 100% the cluster rejects writes`,
      dbSizeInUse < dbSize / 2
        ? `more than half of it is unused: run \`binnacle ctl defrag --endpoints ${shellWord(one.endpoint)}\``
        : 'compact the history (or enable auto-compaction) and defragment, or raise the quota',
    );
  } else if (dbSize - dbSizeInUse > FRAGMENTED_BYTES && dbSizeInUse < dbSize / 2) {
    findings.push({
      severity: 'note',
      what: `${name}: ${sizeText(dbSize - dbSizeInUse)} of the ${sizeText(dbSize)} database is unused`,
      advice: `run \`binnacle ctl defrag --endpoints ${shellWord(one.endpoint)}\`; defragment the leader last`,
    });
  }
  const behind = status.raftIndex - status.raftAppliedIndex;
  if (behind > BEHIND_ENTRIES && behind <= MAX_UNAPPLIED_ENTRIES)
    warn(
      `${behind} committed entries have not been applied yet`,
      'check its disk and CPU, which are not keeping up',
    );
  if (tookMs > SLOW_MS)
    warn(`it took ${Math.round(tookMs)} ms to respond`, 'check its load, disk and network');
  return findings;
}
