// Notifications from the state machine to the rest of the member as entries are applied.
import type { Applied } from '../../apply/index.ts';
import type { ConfState } from '../../../foundation/wire/gen/raft.ts';
import type { InternalRaftRequest } from '../../../foundation/wire/gen/raft-internal.ts';
import type { MemberTransport } from './member-transport.ts';

export interface StateEvents {
  membersChanged(members: ConfState): void;
  /** Receives changes of peers. Undefined until the member starts. */
  readonly transport: MemberTransport | undefined;
  /** This member was removed from the cluster and must stop. */
  selfRemoved(): void;
  /** The first entry of a term is committed, so its leader can serve reads. */
  firstCommitInTerm(term: number): void;
  /** Whether a local client is waiting for the request, and there is memory for its result. */
  isAwaited(requestId: bigint, request: InternalRaftRequest): boolean;
  /** A request was applied. A local client may be waiting for it. */
  applied(requestId: bigint, applied: Applied): void;
  /** A request exceeded the quota. The alarm must be raised before responding. */
  quotaExceeded(requestId: bigint, applied: Applied): void;
  /** A batch of entries has been applied. */
  progressed(): void;
}
