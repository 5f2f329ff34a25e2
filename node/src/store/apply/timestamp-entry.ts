// Timestamp entries: while archiving is on, the leader records its clock and the archive's progress
// in the Raft log.
//
// The entry is a request to list alarms, which every version of etcd and Binnacle applies without
// effect. The fields are in its header. It also sets the request's legacy `id` field, which no
// client can do, so a client cannot forge one.
import type { Installation } from '../../foundation/base/index.ts';
import { EntryType, type Entry } from '../../foundation/wire/gen/raft.ts';
import type { InternalRaftRequest } from '../../foundation/wire/gen/raft-internal.ts';
import { AlarmRequest } from '../../foundation/wire/gen/rpc.ts';
import { entryRequest } from './entry-request.ts';

const PREFIX = 'binnacle-timestamp ';
/** The tag of `id`, which is encoded first. */
const ID_TAG = 0x08;

/** The resolution of point-in-time recovery. */
export const TIMESTAMP_INTERVAL_MS = 100;
/**
 * An idle cluster writes and archives one timestamp this often, which distinguishes it from a
 * stopped archiver.
 */
export const IDLE_TIMESTAMP_MS = 5 * 60_000;

/** All times are the leader's wall clock, in milliseconds since the Unix epoch. */
export interface ArchiveProgress {
  readonly timeline: string;
  /** Members keep the log from this index on. */
  readonly archivedIndex: number;
  /** The latest point that can be restored; 0 until the timeline has a base backup. */
  readonly archivedMs: number;
  /** The newest timestamp entry that follows a write has at least this index. */
  readonly writtenIndex: number;
  /** The time of the oldest write that is not archived; 0 if there is none. */
  readonly pendingSinceMs: number;
  /** When an archiver last reported. */
  readonly reportedMs: number;
  /** Archiving ends this long after the last report; 0 if it was turned off. */
  readonly holdMs: number;
}

export interface Timestamp {
  /** Random and never 0: it identifies the history that leads to this entry. */
  readonly id: bigint;
  /** Every write that was acknowledged before this time precedes the entry in the log. */
  readonly timeMs: number;
  /** What the leader had applied when it proposed the entry, and the revision at that index. */
  readonly appliedIndex: number;
  readonly revision: number;
  readonly progress: ArchiveProgress;
  /** The leader's version of Binnacle. Absent in older records. */
  readonly version?: string;
  /** Tells standbys whom they follow. Absent in older records. */
  readonly installation?: Installation | undefined;
}

/**
 * Whether a timestamp was written early in the hold time. A running leader then writes another one
 * before the hold time expires.
 */
export function hasLiveArchiver(
  timeMs: number,
  { reportedMs, holdMs }: Pick<ArchiveProgress, 'reportedMs' | 'holdMs'>,
): boolean {
  return holdMs > 0 && timeMs - reportedMs < holdMs / 2;
}

/** The request to propose, and the user name to propose it under. */
export function timestampRequest({ id, ...fields }: Timestamp): {
  request: Partial<InternalRaftRequest>;
  username: string;
} {
  return {
    request: { id, alarm: AlarmRequest.create() },
    username: PREFIX + JSON.stringify(fields),
  };
}

/** Undefined for any other entry, which is not decoded. */
export function timestampOf({ type, data }: Entry): Timestamp | undefined {
  if (type !== EntryType.EntryNormal || data[0] !== ID_TAG) return undefined;
  const { id, alarm, header } = entryRequest(data);
  if (alarm === undefined || header?.username.startsWith(PREFIX) !== true) return undefined;
  // Only timestampRequest writes this text.
  const fields = JSON.parse(header.username.slice(PREFIX.length)) as Omit<Timestamp, 'id'>;
  return { ...fields, id };
}
