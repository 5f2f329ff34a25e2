// Sends clients to another member while this one cannot serve, by failing their calls with
// NOT_CONNECTED. This applies only to the clients in known-clients.ts. All other calls wait and
// time out as in etcd. See docs/design/failures.md.
import { interceptMethod, requiresLeader, type Registration } from '../../api/index.ts';
import {
  crc32c,
  EtcdError,
  NO_MEMBER,
  pause,
  withoutPort,
  type CallContext,
  type StepDown,
} from '../../../foundation/base/index.ts';
import { isReadOnly, isSerializable } from '../../apply/index.ts';
import {
  AuthService,
  KVService,
  LeaseService,
  WatchService,
  type RangeRequest,
  type TxnRequest,
} from '../../../foundation/wire/gen/rpc.ts';
import { encode } from '../../../foundation/wire/index.ts';
import type { Member } from '../member/member.ts';
import { neverSent } from '../member/proposals.ts';
import type { Outvoted } from '../progress/progress.ts';
import { comesBack, knownClientOf } from './known-clients.ts';
import { checkOutvoted } from './outvoted-guard.ts';
import { Returns } from './returns.ts';
import { SteppedDown, belongsToSuccessor } from './stepped-down.ts';

/** etcd ends streams with "no leader" after this long without one. */
const NO_LEADER_ELECTIONS = 3;
/** The Go client gives up after 100 attempts, which are at most 25 ms apart. */
const REJECTION_DELAY_MS = 50;
/**
 * A call that is still coming back after this long, or a stream after this many returns, has no
 * other member.
 */
const MAX_RETURNING_MS = 2_000;
const MAX_RETURNS = 10;
/** Such a call may be held by this many other members before it comes back. */
const MAX_OTHER_MEMBERS = 6;
/** The attempts of one call have the same deadline, apart from their time in transit. */
const DEADLINE_PRECISION_MS = 500;
/**
 * These take several steps, so a step that is in no log does not show that nothing was executed.
 */
const RECIPES = /^\/v3(lock|election)pb\./;

export class Failover {
  /** Why the member cannot serve; undefined if it can. */
  reason: string | undefined = undefined;
  /**
   * Asks the connections from these addresses to reconnect. Set it if clients come through a load
   * balancer, where only a new connection can lead to another member.
   */
  reconnect: ((remoteAddresses: ReadonlySet<string>) => void) | undefined = undefined;
  /** Closes the current connections, which ends the calls that wait for a lock or an election. */
  disconnect: (() => void) | undefined = undefined;
  readonly steppedDown: SteppedDown;
  private readonly member: Member;
  private readonly streams = new Map<CallContext, (error: Error) => void>();
  private readonly returns: Returns;
  /** The clients whose streams were ended, until the member serves and has a leader again. */
  private readonly moved = new Set<string>();
  private leaderlessMs = 0;
  private wasOutvoted = false;

  constructor(member: Member) {
    this.member = member;
    this.returns = new Returns(member.world.clock);
    this.steppedDown = new SteppedDown(member.world.clock);
    member.progress.onUpdate.add(() => this.onBeat(member.progress.redirectReason));
    member.onStepDown.add((stepDown) => member.world.clock.soon(() => this.onStepDown(stepDown)));
  }

  /** Wraps a method. This must run before the check for a leader. */
  intercept(method: Registration): Registration {
    return interceptMethod(method, (call, request) => {
      const { state, progress } = this.member;
      if (state.stepDown.current !== undefined && belongsToSuccessor(call))
        return this.steppedDown.reject(method, call, request);
      const outvoted = progress.outvoted();
      if (outvoted !== undefined) return this.admitWhileOutvoted(method, call, request, outvoted);
      const isWell = progress.obstacle === undefined && this.moved.size === 0;
      return isWell ? undefined : this.admit(method, call, request);
    });
  }

  /**
   * Calls `end` if the stream should move to another member. Returns a function that unsubscribes.
   */
  readonly onUnavailable = (call: CallContext, end: (error: Error) => void): (() => void) => {
    this.streams.set(call, end);
    return () => this.streams.delete(call);
  };

  /** Ends the selected streams if their clients reopen them. */
  reopenStreams(isSelected: (call: CallContext) => boolean): void {
    for (const [call, end] of this.streams)
      if (isSelected(call) && comesBack(call)) end(neverSent());
  }

  /** Unlike a member that is cut off, this one serves no local reads, and no client that stays. */
  private async admitWhileOutvoted(
    method: Registration,
    call: CallContext,
    request: unknown,
    outvoted: Outvoted,
  ): Promise<undefined> {
    try {
      checkOutvoted(call, request, outvoted, this.member.config.name);
      return undefined;
    } catch (error) {
      // Known clients repeat a write on another member only after the usual rejection.
      await this.admit(method, call, request);
      throw error;
    }
  }

  private admit(
    method: Registration,
    call: CallContext,
    request: unknown,
  ): Promise<undefined> | undefined {
    if (isLocalRead(call.path, request)) return undefined;
    const isStream = isLongLived(call);
    const lacksLeader = this.lacksLeader(call);
    if (!comesBack(call)) {
      // As in etcd. Such a call waits through an election only on a member that has a quorum.
      const { obstacle } = this.member.progress;
      if (lacksLeader && !isStream && obstacle !== undefined) throw new EtcdError('NoLeader');
      return undefined;
    }
    // The Go client logs in whenever it opens a stream.
    const isResuming =
      (isStream || call.path === AuthService.authenticate.path) && this.wasMovedRecently(call);
    if (this.reason === undefined) {
      if (isResuming && lacksLeader) throw neverSent();
      return undefined;
    }
    const { count } = this.returns.arrived(this.clientOf(call) + call.path);
    // If no member can serve, a handshake for every attempt would only add load.
    if (count < MAX_RETURNS || count % MAX_RETURNS === 0)
      this.reconnect?.(new Set([call.remoteAddress]));
    if (lacksLeader && !isStream && !isResuming) throw new EtcdError('NoLeader');
    if (!isStream) return this.rejectAfter(call, this.delayMsOf(method, call, request));
    if (count <= MAX_RETURNS || isResuming) throw neverSent();
    return undefined;
  }

  private lacksLeader(call: CallContext): boolean {
    return requiresLeader(call) && this.member.leader === NO_MEMBER;
  }

  /** A stream that was open before the failure must not get "no leader" sooner than from etcd. */
  private wasMovedRecently(call: CallContext): boolean {
    const limitMs = NO_LEADER_ELECTIONS * this.member.config.electionTimeoutMs;
    return this.leaderlessMs < limitMs && this.moved.has(this.clientOf(call));
  }

  /**
   * A call of the Go client that no other member serves waits as long as in etcd, so that its
   * attempts last as long. Requests have no ID, so an attempt is recognized by its content and its
   * deadline.
   */
  private delayMsOf({ kind, method }: Registration, call: CallContext, request: unknown): number {
    if (kind !== 'unary' || knownClientOf(call) !== 'go') return REJECTION_DELAY_MS;
    const { world, requestTimeoutMs } = this.member;
    const nowMs = world.clock.monotonicMs();
    const deadline = Math.round((nowMs + (call.timeoutMs ?? Infinity)) / DEADLINE_PRECISION_MS);
    const content = crc32c(0, encode(method.request, request));
    const attempts = this.returns.arrived(
      `${this.clientOf(call)}${call.path} ${content} ${deadline}`,
    );
    if (nowMs - attempts.firstMs < MAX_RETURNING_MS) return REJECTION_DELAY_MS;
    attempts.endMs = nowMs + (2 + MAX_OTHER_MEMBERS) * requestTimeoutMs;
    return requestTimeoutMs;
  }

  /** Admits the call instead if the member can serve again before then. */
  private async rejectAfter(call: CallContext, delayMs: number): Promise<undefined> {
    for (let waitedMs = 0; waitedMs < delayMs; waitedMs += REJECTION_DELAY_MS) {
      await pause(this.member.world.clock, REJECTION_DELAY_MS);
      // Whether the call gets "no leader" is decided when it comes back.
      if (call.canceled || this.lacksLeader(call)) break;
      if (this.reason === undefined) return undefined;
    }
    throw neverSent();
  }

  private onBeat(reason: string | undefined): void {
    const { leader, config, logger } = this.member;
    this.leaderlessMs = leader === NO_MEMBER ? this.leaderlessMs + config.heartbeatIntervalMs : 0;
    this.returns.forgetEnded();
    this.noteOutvoted();
    if (reason === undefined && leader !== NO_MEMBER && this.moved.size > 0) this.moved.clear();
    if (reason === this.reason) return;
    this.reason = reason;
    if (reason === undefined) {
      this.returns.clear();
      return logger.info('serving client requests again');
    }
    logger.warn('cannot serve client requests; sending clients to other members', { reason });
    this.moveRunningCalls();
  }

  /** Ends every open call, because watches and waits for a lock read the database too. */
  private noteOutvoted(): void {
    const isOutvoted = this.member.progress.outvoted() !== undefined;
    if (isOutvoted && !this.wasOutvoted) this.endAllCalls();
    this.wasOutvoted = isOutvoted;
  }

  private onStepDown({ successor }: StepDown): void {
    this.member.logger.warn('the cluster has stepped down, and serves no clients', { successor });
    this.endAllCalls();
  }

  private endAllCalls(): void {
    for (const end of this.streams.values()) end(neverSent());
    this.disconnect?.();
  }

  private moveRunningCalls(): void {
    const addresses = new Set<string>();
    this.member.abandonWaiting(neverSent(), (call) => {
      if (call === undefined || !comesBack(call) || RECIPES.test(call.path)) return false;
      addresses.add(call.remoteAddress);
      return true;
    });
    for (const [call, end] of this.streams) {
      if (!comesBack(call)) continue;
      addresses.add(call.remoteAddress);
      this.moved.add(this.clientOf(call));
      end(neverSent());
    }
    // The calls end in later microtasks, so their clients see this first.
    this.reconnect?.(addresses);
  }

  /** A client that is asked to reconnect comes back from another port. */
  private clientOf({ remoteAddress }: CallContext): string {
    return this.reconnect === undefined ? remoteAddress : withoutPort(remoteAddress);
  }
}

/** A keepalive stream that does not require a leader carries a single renewal (KeepAliveOnce). */
function isLongLived(call: CallContext): boolean {
  if (call.path === LeaseService.leaseKeepAlive.path) return requiresLeader(call);
  return call.path === WatchService.watch.path;
}

function isLocalRead(path: string, request: unknown): boolean {
  if (path === KVService.range.path) return (request as RangeRequest).serializable;
  const txn = request as TxnRequest; // used only for that path
  return path === KVService.txn.path && isReadOnly(txn) && isSerializable(txn);
}
