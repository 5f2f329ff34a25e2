// The two stream types and their paths.
import { formatId, type MemberId } from '../../foundation/base/ids.ts';
import { RAFT_ROUTES } from '../../foundation/wire/peer-routes.ts';

/** `msgapp` carries a leader's appends, and `message` everything else. */
export const STREAM_KINDS = ['msgapp', 'message'] as const;
export type StreamKind = (typeof STREAM_KINDS)[number];

export function streamPath(kind: StreamKind, from: MemberId): string {
  return `${RAFT_ROUTES.stream.path}${kind}/${formatId(from)}`;
}
