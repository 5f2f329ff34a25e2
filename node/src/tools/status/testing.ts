// Observations of a healthy cluster of three, for tests.
import type { Member, StatusResult } from '../../foundation/client/index.ts';
import type { EndpointObservation, Observation } from './observation.ts';

export const DAY_MS = 24 * 3600 * 1000;
export const NOW_MS = Date.UTC(2026, 0, 1);

export function memberOf(i: number): Member {
  const url = `https://10.0.0.${i}`;
  const urls = { peerUrls: [`${url}:2380`], clientUrls: [`${url}:2379`] };
  return { id: BigInt(i), name: `m${i}`, ...urls, isLearner: false };
}

export function statusOf(i: number, changes: Partial<StatusResult> = {}): StatusResult {
  return {
    header: { clusterId: 9n, memberId: BigInt(i), revision: 100, raftTerm: 2 },
    version: '3.7.3',
    storageVersion: '3.7.0',
    dbSize: 1_000_000,
    dbSizeInUse: 900_000,
    dbSizeQuota: 2 ** 31,
    leader: 1n,
    raftTerm: 2,
    raftIndex: 120,
    raftAppliedIndex: 120,
    isLearner: false,
    errors: [],
    downgradeInfo: undefined,
    ...changes,
  };
}

export function endpointOf(
  i: number,
  changes: Partial<EndpointObservation> = {},
): EndpointObservation {
  const header = statusOf(i).header;
  return {
    endpoint: `https://10.0.0.${i}:2379`,
    status: statusOf(i),
    error: undefined,
    tookMs: 2,
    hash: { header, hash: 77, hashRevision: 100, compactRevision: 1 },
    certificate: {
      subject: 'CN=m',
      notBeforeMs: NOW_MS - 10 * DAY_MS,
      notAfterMs: NOW_MS + 300 * DAY_MS,
    },
    ...changes,
  };
}

export function seen(changes: Partial<Observation> = {}): Observation {
  return {
    nowMs: NOW_MS,
    endpoints: [1, 2, 3].map((i) => endpointOf(i)),
    members: [1, 2, 3].map(memberOf),
    hasQuorum: true,
    alarms: [],
    backup: undefined,
    ...changes,
  };
}

export const silent = (i: number, error = 'connect ECONNREFUSED'): EndpointObservation =>
  endpointOf(i, { status: undefined, error, hash: undefined, certificate: undefined });
