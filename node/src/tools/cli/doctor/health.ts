// Converts an observation into the console's health view: the findings and one row per member.
import { formatId } from '../../../foundation/base/index.ts';
import { archiveSummary } from '../../../foundation/client/archive-summary.ts';
import type { Member } from '../../../foundation/client/index.ts';
import type { Comparison, Health, MemberHealth } from '../../console/index.ts';
import {
  comparableGroups,
  dataFindings,
  responds,
  roleOf,
  type BackupObservation,
  type ClusterState,
  type EndpointObservation,
  type Finding,
  type Observation,
} from '../../status/index.ts';

export function healthOf(
  seen: Observation,
  { state, findings }: { state: ClusterState; findings: readonly Finding[] },
): Health {
  const { archive, backup, secondaryBackup, hasQuorum, endpoints } = seen;
  return {
    state,
    hasQuorum,
    findings,
    members: endpoints.map((one) => memberOf(one, seen)),
    archive: archive && archiveSummary(archive),
    backup: backup && backupOf(backup),
    secondaryBackup: secondaryBackup && backupOf(secondaryBackup),
  };
}

/** Claims equality only for the members whose hashes could be compared. */
export function comparisonOf({ endpoints, members }: Observation): Comparison {
  const findings = dataFindings(endpoints);
  if (findings.length > 0) return { summary: 'The members have different data.', findings };
  const groups = comparableGroups(endpoints).filter((all) =>
    all.every((one) => one.hash?.hash === all[0]?.hash?.hash),
  );
  const [largest = []] = groups.sort((a, b) => b.length - a.length);
  const count = new Set(largest.map(({ status }) => status?.header.memberId)).size;
  const same = `had the same data at revision ${largest[0]?.hash?.hashRevision}.`;
  if (count > 1 && count >= members.length) return { summary: `All members ${same}`, findings };
  const reasons = new Set(endpoints.flatMap(({ error, hashError }) => error ?? hashError ?? []));
  const result =
    count > 1
      ? `${count} of ${members.length} members ${same} The others could not be compared.`
      : 'No two members could be compared.';
  return { summary: [result, ...reasons].join(' '), findings };
}

const backupOf = ({ lastVerifiedMs, lastError }: BackupObservation) => ({
  lastVerifiedMs,
  lastError,
});

function memberOf(one: EndpointObservation, { endpoints, members }: Observation): MemberHealth {
  const { endpoint, status, error, tookMs, certificate, leaderChanges } = one;
  const isIts = ({ id, clientUrls }: Member): boolean =>
    status === undefined ? clientUrls.includes(endpoint) : id === status.header.memberId;
  const member = members.find(isIts);
  const id = member?.id ?? status?.header.memberId;
  const about = { id: id === undefined ? '' : formatId(id), name: member?.name ?? '', endpoint };
  const shown = certificate && { subject: certificate.subject, notAfterMs: certificate.notAfterMs };
  if (status === undefined)
    return { ...about, role: responds(one) ? 'up' : 'unreachable', error, certificate: shown };
  const furthest = Math.max(...endpoints.map((each) => each.status?.raftAppliedIndex ?? 0));
  return {
    ...about,
    role: roleOf(status),
    version: status.version,
    binnacleVersion: one.binnacleVersion,
    revision: status.header.revision,
    tookMs,
    behind: Math.max(0, furthest - status.raftAppliedIndex),
    dbBytes: status.dbSize,
    usedBytes: status.dbSizeInUse,
    quotaBytes: status.dbSizeQuota,
    leaderChanges,
    certificate: shown,
  };
}
