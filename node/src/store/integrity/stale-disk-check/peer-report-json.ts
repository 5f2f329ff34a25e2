// The wire format of a peer report for the stale-disk check: JSON on the peer port, at a path that
// etcd does not serve.
import { formatId, parseId, type MemberId } from '../../../foundation/base/index.ts';
import { jsonFromMembers, membersFromJson, type ClusterMember } from '../../apply/index.ts';
import type { EntryId, PeerReport } from '../../raft/index.ts';

const UNKNOWN_TERM = 0;

/** A peer's report, and the members it knows, which should also be queried. */
export interface PeerReportResponse {
  readonly report: PeerReport;
  readonly members: readonly ClusterMember[];
}

export function jsonFromPeerReport({ report, members }: PeerReportResponse): string {
  const { from, voters, acknowledged } = report;
  return JSON.stringify({
    ...report,
    from: formatId(from),
    voters: voters.map(formatId),
    acknowledged: acknowledged
      ? { ...acknowledged, term: acknowledged.term ?? UNKNOWN_TERM }
      : null,
    // Nested as a string, because JSON.parse would round the numeric IDs.
    members: jsonFromMembers(members),
  });
}

/** @throws Error if the report is malformed */
export function peerReportFromJson(text: string): PeerReportResponse {
  const parsed = objectFrom(JSON.parse(text));
  const { voters, acknowledged, seen } = parsed;
  if (!Array.isArray(voters)) throw new Error('invalid peer report: voters are missing');
  const report = {
    from: idFrom(parsed['from']),
    term: counterFrom(parsed['term']),
    last: entryFrom(parsed['last']),
    voters: voters.map(idFrom),
    appliedIndex: counterFrom(parsed['appliedIndex']),
    acknowledged: acknowledged === null ? undefined : acknowledgementFrom(acknowledged),
    mayBeCommitted: entryFrom(parsed['mayBeCommitted']),
    commitIndex: counterFrom(parsed['commitIndex']),
    isElectable: parsed['isElectable'] === true,
    ...(seen !== undefined && { seen: entryFrom(seen) }),
  };
  const members = membersFromJson(typeof parsed['members'] === 'string' ? parsed['members'] : '');
  return { report, members };
}

function acknowledgementFrom(value: unknown): PeerReport['acknowledged'] {
  const { index, term } = entryFrom(value);
  return { index, term: term === UNKNOWN_TERM ? undefined : term };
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
