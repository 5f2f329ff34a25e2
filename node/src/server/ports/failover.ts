// Sends clients to another member while this one cannot serve. etcd's clients ignore health checks,
// but retry every unary call and reopen every stream that fails with NOT_CONNECTED. See
// docs/tasks/member-failures.md.
import {
  EtcdError,
  GrpcStatus,
  NO_MEMBER,
  pause,
  StatusError,
  withoutPort,
  type CallContext,
} from '../../base/index.ts';
import { NOT_CONNECTED } from '../../base/resend.ts';
import { isReadOnly, isSerializable } from '../../apply/index.ts';
import type { Router } from '../../peer/index.ts';
import { KVService, type RangeRequest, type TxnRequest } from '../../wire/gen/rpc.ts';
import type { Member } from '../member/member.ts';

/** With the router's own delay, this is longer than a pause of half an election timeout. */
const CUT_OFF_ELECTIONS = 0.5;
/** etcd ends streams with "no leader" after this long without one. */
const NO_LEADER_ELECTIONS = 3;
/**
 * The Go client gives up after 100 attempts that are 25 ms apart. With this delay, they last as long
 * as a request would have waited in etcd.
 */
const REJECTION_DELAY_MS = 50;
/** A client that comes back this often, with shorter gaps than this, has no other endpoint. */
const MAX_RETURNS = 10;
const RETURN_GAP_MS = 1_000;

const WATCH = '/etcdserverpb.Watch/Watch';
const KEEP_ALIVE = '/etcdserverpb.Lease/LeaseKeepAlive';
/** Operators choose the member for all other calls, and need them most during a failure. */
const MOVABLE =
  /^\/(etcdserverpb\.(KV\/|Watch\/|Lease\/(?!LeaseLeases)|Auth\/Authenticate)|v3(lock|election)pb\.)/;

export class Failover {
  /** Why the member cannot serve; undefined if it can. */
  reason: string | undefined = undefined;
  /**
   * Asks one connection, or all, to reconnect. Set it if clients come through a load balancer, where
   * only a new connection can lead to another member.
   */
  reconnect: ((remoteAddress?: string) => void) | undefined = undefined;
  private readonly member: Member;
  private readonly router: Router;
  private readonly streams = new Map<CallContext, (error: Error) => void>();
  /** Both by client and method. */
  private readonly returns = new Map<string, { count: number; lastMs: number }>();
  private readonly moved = new Set<string>();
  private cutOffMs = 0;
  private leaderlessMs = 0;

  constructor(member: Member, router: Router) {
    this.member = member;
    this.router = router;
    router.onBeat.add(() => this.check());
  }

  /** An interceptor. It runs before the check for a leader. */
  readonly admit = (call: CallContext, request: unknown): Promise<undefined> | undefined => {
    if (this.reason === undefined) return undefined;
    if (!MOVABLE.test(call.path) || isLocalRead(call.path, request)) return undefined;
    const isStream = call.path === WATCH || (call.path === KEEP_ALIVE && requiresLeader(call));
    const count = this.countReturn(call);
    if (isStream && !isMovable(call)) return undefined;
    if (!isStream && requiresLeader(call) && this.member.leader === NO_MEMBER)
      throw new EtcdError('NoLeader');
    if (!isStream) return this.rejectSoon();
    // A stream that was open before the failure must not get "no leader" sooner than from etcd.
    const isEarly =
      this.moved.has(this.keyOf(call)) &&
      this.leaderlessMs < NO_LEADER_ELECTIONS * this.member.config.electionTimeoutMs;
    if (count <= MAX_RETURNS || isEarly) throw notConnected();
    return undefined;
  };

  /** Calls `end` if the stream should move to another member. Returns a function that unsubscribes. */
  readonly onUnavailable = (call: CallContext, end: (error: Error) => void): (() => void) => {
    this.streams.set(call, end);
    return () => this.streams.delete(call);
  };

  private check(): void {
    const { leader, config, logger, world } = this.member;
    this.leaderlessMs = leader === NO_MEMBER ? this.leaderlessMs + config.heartbeatIntervalMs : 0;
    this.cutOffMs = this.isCutOff ? this.cutOffMs + config.heartbeatIntervalMs : 0;
    for (const [key, { lastMs }] of this.returns)
      if (world.clock.monotonicMs() - lastMs > RETURN_GAP_MS) this.returns.delete(key);
    const reason = this.findReason();
    if (reason === this.reason) return;
    this.reason = reason;
    if (reason === undefined) {
      this.moved.clear();
      return logger.info('serving client requests again');
    }
    logger.warn('cannot serve client requests; sending clients to other members', { reason });
    this.reconnect?.();
    this.member.abandonWaiting(notConnected());
    for (const [call, end] of this.streams) {
      if (!isMovable(call)) continue;
      this.moved.add(this.keyOf(call));
      end(notConnected());
    }
  }

  private findReason(): string | undefined {
    const { config, membership, isBacklogFull } = this.member;
    if (!isBacklogFull && this.cutOffMs <= CUT_OFF_ELECTIONS * config.electionTimeoutMs)
      return undefined;
    // The other voters must be a quorum without this member.
    if (membership.voters().length < 3) return undefined;
    return isBacklogFull ? 'the disk is stalled' : 'the member cannot reach a quorum';
  }

  private get isCutOff(): boolean {
    const { leader, localId, membership } = this.member;
    if (this.router.canSend(leader)) return false;
    const voters = membership.voters();
    const reachable = voters.filter(({ id }) => id === localId || this.router.canSend(id));
    return reachable.length <= voters.length / 2;
  }

  private async rejectSoon(): Promise<undefined> {
    await pause(this.member.world.clock, REJECTION_DELAY_MS);
    if (this.reason !== undefined) throw notConnected();
  }

  private countReturn(call: CallContext): number {
    const key = this.keyOf(call);
    const count = (this.returns.get(key)?.count ?? 0) + 1;
    this.returns.set(key, { count, lastMs: this.member.world.clock.monotonicMs() });
    // If no member can serve, a handshake for every attempt would only add load.
    if (count < MAX_RETURNS || count % MAX_RETURNS === 0) this.reconnect?.(call.remoteAddress);
    return count;
  }

  private keyOf({ remoteAddress, path }: CallContext): string {
    return `${this.reconnect === undefined ? remoteAddress : withoutPort(remoteAddress)}${path}`;
  }
}

const notConnected = (): Error => new StatusError(GrpcStatus.Unavailable, NOT_CONNECTED);
const requiresLeader = (call: CallContext): boolean => call.header('hasleader') === 'true';

/** A client that asked for "no leader" gets another error only if it is known to reopen streams. */
function isMovable(call: CallContext): boolean {
  if (!requiresLeader(call)) return call.isJson !== true;
  return (call.header('client-api-version') ?? call.header('binnacle-reopens')) !== undefined;
}

function isLocalRead(path: string, request: unknown): boolean {
  if (path.startsWith(KVService.range.path)) return (request as RangeRequest).serializable; // also RangeStream
  const txn = request as TxnRequest; // used only for that path
  return path === KVService.txn.path && isReadOnly(txn) && isSerializable(txn);
}
