// The wire format of a peer report for the stale-disk check: JSON on the peer port, at a path that
// etcd does not serve.
import { formatId, parseId, type MemberId } from '../../base/index.ts';
import { jsonFromMembers, membersFromJson, type ClusterMember } from '../../apply/index.ts';
import type { EntryId } from '../../raft/index.ts';
import type { PeerReport } from './peer-reports.ts';

/** Followed by the requesting member's ID in hexadecimal. */
export const PEER_REPORT_PATH = '/binnacle/testimony/';

/** A peer's report, and the members it knows, which should also be queried. */
export interface PeerReportResponse {
  readonly report: PeerReport;
  readonly members: readonly ClusterMember[];
}

export function jsonFromPeerReport({ report, members }: PeerReportResponse): string {
  const { from, term, last, voters, appliedIndex, acknowledged } = report;
  return JSON.stringify({
    from: formatId(from),
    term,
    last,
    voters: voters.map(formatId),
    appliedIndex,
    acknowledged: acknowledged ?? null,
    // Nested as a string, because JSON.parse would round the numeric IDs.
    members: jsonFromMembers(members),
  });
}

/** @throws Error if the report is malformed */
export function peerReportFromJson(text: string): PeerReportResponse {
  const parsed = objectFrom(JSON.parse(text));
  const { term, last, voters, appliedIndex, acknowledged, members } = parsed;
  if (!Array.isArray(voters)) throw new Error('invalid peer report: voters are missing');
  return {
    report: {
      from: idFrom(parsed['from']),
      term: counterFrom(term),
      last: entryFrom(last),
      voters: voters.map(idFrom),
      appliedIndex: counterFrom(appliedIndex),
      acknowledged: acknowledged === null ? undefined : entryFrom(acknowledged),
    },
    members: membersFromJson(typeof members === 'string' ? members : ''),
  };
}

function objectFrom(value: unknown): Record<string, unknown> {
  if (typeof value !== 'object' || value === null)
    throw new Error('invalid peer report: expected an object');
  return { ...value };
}

function entryFrom(value: unknown): EntryId {
  const { term, index } = objectFrom(value);
  return { term: counterFrom(term), index: counterFrom(index) };
}

function counterFrom(value: unknown): number {
  if (typeof value !== 'number' || !Number.isSafeInteger(value) || value < 0) {
    throw new Error(`invalid term or index: ${JSON.stringify(value)}`);
  }
  return value;
}

function idFrom(value: unknown): MemberId {
  const id = typeof value === 'string' ? parseId(value) : undefined;
  if (id === undefined || id === 0n) throw new Error(`invalid member ID: ${JSON.stringify(value)}`);
  return id;
}
