// The interface through which the cluster, clients and nemesis report events to the checkers. An
// observer never throws and never modifies its arguments.
import type { GrpcStatus, MemberId } from '../../../node/src/foundation/base/index.ts';
import type { KeyValue } from '../../../node/src/foundation/wire/gen/kv.ts';
import type { Entry, Message } from '../../../node/src/foundation/wire/gen/raft.ts';
import type { WatchRequest, WatchResponse } from '../../../node/src/foundation/wire/gen/rpc.ts';

/**
 * A violated guarantee. `check` names the checker, and `text` describes what was observed and
 * expected.
 */
export interface Violation {
  readonly check: string;
  /** Simulated time, ms since the run began. */
  readonly atMs: number;
  readonly text: string;
}

/**
 * pending: no response yet. ok: succeeded. error: the member returned an error. refused: it
 * definitely never reached a handler. unknown: it may take effect at any time after the call.
 */
export type Outcome = 'pending' | 'ok' | 'refused' | 'error' | 'unknown';

/**
 * One client request. A keep-alive stream has one record per message. The response of a server
 * stream (RangeStream, Snapshot) is the array of its messages.
 */
export interface OperationRecord {
  /** Unique in the run. */
  readonly id: number;
  readonly client: string;
  /** The machine that received the request. */
  readonly host: string;
  /** `/etcdserverpb.KV/Txn` */
  readonly path: string;
  /** The decoded request message, as in wire/gen/rpc.ts. */
  readonly request: unknown;
  readonly calledMs: number;
  /** Infinity until there is a response. */
  returnedMs: number;
  outcome: Outcome;
  response: unknown;
  errorCode: GrpcStatus | undefined;
  errorText: string | undefined;
}

/** One Watch call, with everything sent and received on it in order. */
export interface WatchStreamRecord {
  /** Unique in the run. */
  readonly id: number;
  readonly client: string;
  readonly host: string;
  readonly openedMs: number;
}

/** The state known to be durable on a member. `vote` is for `term`; 0n means none. */
export interface DurableState {
  readonly term: number;
  readonly vote: MemberId;
  readonly lastIndex: number;
  readonly lastTerm: number;
}

export type StopReason = 'crash' | 'power' | 'stop' | 'fatal';

/** A member's state at the end of the run. */
export interface FinalState {
  readonly host: string;
  readonly memberId: MemberId;
  readonly clusterId: bigint;
  readonly appliedIndex: number;
  readonly revision: number;
  /** 0 if never compacted. */
  readonly compactRevision: number;
  /** HashKV at `revision`. */
  readonly hash: number;
  /** All keys that exist at `revision`, in key order. */
  readonly keyValues: Iterable<KeyValue>;
}

/** Events reported by the cluster. */
export interface MemberObserver {
  /** `localTerm` is the term of the hard state read from disk. */
  started(host: string, incarnation: number, memberId: MemberId, localTerm: number): void;
  stopped(host: string, incarnation: number, how: StopReason, reason?: string): void;
  becameLeader(host: string, memberId: MemberId, term: number): void;
  /** The member sent a granting MsgVoteResp or a vote request of its own. */
  voted(host: string, memberId: MemberId, term: number, candidate: MemberId): void;
  /** Called for every raft message sent, with the durable state at that moment. */
  sent(host: string, message: Message, durable: DurableState): void;
  /** Committed entries as they are passed to the state machine, before any resulting response. */
  applied(host: string, incarnation: number, entries: readonly Entry[]): void;
  /** A snapshot from the leader replaced the member's state. */
  installed(host: string, incarnation: number, index: number, term: number): void;
  /**
   * Disaster recovery: a new cluster starts from the snapshot at `index` and `term`, and continues
   * at `revision`, including any bump. Reported before its first member starts.
   */
  restored(host: string, index: number, term: number, revision: number): void;
}

/** Events reported by the clients. */
export interface ClientObserver {
  /** The request is about to be sent. */
  called(record: OperationRecord): void;
  /** The same record, with its outcome. */
  returned(record: OperationRecord): void;
  watchOpened(stream: WatchStreamRecord): void;
  watchRequested(stream: WatchStreamRecord, request: WatchRequest): void;
  watchResponse(stream: WatchStreamRecord, response: WatchResponse): void;
  /** The stream has ended, from either side. */
  watchClosed(stream: WatchStreamRecord): void;
}

/** Events reported by the nemesis. */
export interface FaultObserver {
  fault(kind: string, text: string): void;
  /** The machine's disk was wiped or rolled back. */
  forgot(host: string): void;
  /** All faults have ended and all expected members are running. */
  faultsEnded(): void;
}

export interface Observer extends MemberObserver, ClientObserver, FaultObserver {}
