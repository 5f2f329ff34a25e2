// The interface between the services and their member. The server module implements it, and tests
// use a fake.
import type { Identity } from '../auth/index.ts';
import type { CallContext, MemberId, World } from '../../foundation/base/index.ts';
import type {
  Alarms,
  Applied,
  ClusterMember,
  LeaseView,
  Membership,
  Outcome,
  Quota,
  ReadView,
  ResultSize,
} from '../apply/index.ts';
import type { MvccStore } from '../storage/index.ts';
import type { InternalRaftRequest } from '../../foundation/wire/gen/raft-internal.ts';
import { ResponseHeader } from '../../foundation/wire/gen/rpc.ts';
import type { AccessControl } from './access.ts';

export interface RaftPosition {
  readonly leader: MemberId;
  readonly term: number;
  readonly commitIndex: number;
  readonly appliedIndex: number;
}

export interface StoredState {
  readonly alarms: Alarms;
  readonly quota: Quota;
  readonly sizeBytes: number;
  readonly sizeInUseBytes: number;
  /** For example `3.7.0`. Empty until it is known. */
  readonly storageVersion: string;
}

/** A consistent copy of the database as a stream. */
export interface DatabaseCopy {
  readonly sizeBytes: number;
  /** The caller owns the chunks, and may free them. */
  read(): AsyncIterable<Uint8Array>;
  close(): Promise<void> | void;
}

export interface MemberApi {
  readonly membership: Membership;
  readonly store: ReadView &
    Pick<MvccStore, 'hashKv' | 'hash' | 'count' | 'sizeOf' | 'eachSize' | 'compactRevision'>;
  /** Why the member is not ready although reads may succeed; undefined if it is. */
  readonly progress: { readonly healthProblem: string | undefined };
  readonly leases: LeaseView;
  readonly access: AccessControl;
  readonly quota: Quota;
  readonly maxRequestBytes: number;
  readonly maxTxnOps: number;
  readonly world: Pick<World, 'clock' | 'memory'>;
  /** Whether calls that require a leader fail. They wait through an ordinary election. */
  readonly isLeaderless: boolean;
  raft(): RaftPosition;
  stored(): StoredState;
  /** Raises the NOSPACE alarm. Resolves once it is raised or the proposal has failed. */
  raiseNoSpace(): Promise<void>;
  /**
   * Proposes a request and resolves with the result of applying it locally.
   * @param caller the user whose permissions are checked if authentication is enabled
   * @throws EtcdError RequestTooLarge, RequestTooManyRequests, Timeout, Stopped, …, or an error
   * from applying
   */
  propose(request: Partial<InternalRaftRequest>, caller?: Identity): Promise<Applied>;
  /**
   * Like `propose`, for a client that may cancel: `outcome` reports whether it is still waiting.
   * @throws EtcdError RequestTooLarge, RequestTooManyRequests, Stopped; StatusError if memory is
   * low. `outcome` is not notified in these cases.
   */
  submit(request: Partial<InternalRaftRequest>, outcome: Outcome, caller?: Identity): void;
  /**
   * @throws StatusError ResourceExhausted if this member has no memory for a response of this size
   */
  admitResult(size: ResultSize): void;
  /**
   * Resolves once a local read is linearizable.
   * @param call lets the member send the client away. Pass it only if the call has executed nothing
   * @throws EtcdError, or StatusError NOT_CONNECTED if `call` is given
   */
  linearizableRead(call?: CallContext): Promise<void>;
  /** Makes everything applied so far durable in the backend. */
  commitBackend(): Promise<void>;
  defragment(): Promise<void>;
  databaseCopy(): Promise<DatabaseCopy>;
  /** Creates a SHA-256 hash for one database copy. */
  newDigest(): { update(bytes: Uint8Array): void; digest(): Uint8Array };
  moveLeader(target: MemberId): Promise<void>;
  addMember(peerUrls: readonly string[], isLearner: boolean): Promise<ClusterMember>;
  removeMember(id: MemberId): Promise<void>;
  promoteMember(id: MemberId): Promise<void>;
  updateMember(id: MemberId, peerUrls: readonly string[]): Promise<void>;
}

/** Builds a response header for `revision`, which defaults to the store's current revision. */
export function headerOf(member: MemberApi, revision = 0): ResponseHeader {
  return {
    clusterId: member.membership.clusterId,
    memberId: member.membership.localId,
    revision: revision === 0 ? member.store.revision : revision,
    raftTerm: member.raft().term,
  };
}
