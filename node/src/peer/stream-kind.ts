// The two stream types and the peer URL paths.
import { formatId, type MemberId } from '../base/ids.ts';

export const RAFT_PATH = '/raft';
export const PROBING_PATH = '/raft/probing';
export const SNAPSHOT_PATH = '/raft/snapshot';
export const STREAM_PREFIX = '/raft/stream/';
export const PACKETS_PATH = '/binnacle/packets';

/** `msgapp` carries a leader's appends, and `message` everything else. */
export const STREAM_KINDS = ['msgapp', 'message'] as const;
export type StreamKind = (typeof STREAM_KINDS)[number];

export function streamPath(kind: StreamKind, from: MemberId): string {
  return `${STREAM_PREFIX}${kind}/${formatId(from)}`;
}
