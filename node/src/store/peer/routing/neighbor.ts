// What a router knows about one other member. Time is counted in the router's ticks, so a pause of
// this process is never mistaken for the silence of a peer.
import type { MemberId } from '../../../foundation/base/index.ts';
import { Congestion } from './congestion.ts';
import {
  Condition,
  isSmallOnly,
  SMALL_ONLY_COST,
  type LinkReport,
  type Reception,
  type Timing,
} from './packets.ts';
import { SizeCheck } from './size-check.ts';

/**
 * With these costs, a direct post is cheaper than a relay over two streams, and that relay is
 * cheaper than a lane that has just recovered.
 */
export const STREAM_COST = 2;
const POST_COST = 3;
const RECOVERY_COST = 8;
/**
 * How long a lane can receive nothing before it is down, in addition to the link's delay. A watched
 * lane is one on which a message is expected at every heartbeat.
 */
const WATCHED_HEARTBEATS = 1.5;
const UNWATCHED_ELECTIONS = 3;
/**
 * A lane is avoided for a multiple of the time that it was down. That damps flapping, and gives the
 * other connections on the link time to recover from TCP's backoff.
 */
const RECOVERY_FACTOR = 4;
const MAX_RECOVERY_ELECTIONS = 5;
const BROKEN_ELECTIONS = 3;

/** Tracks whether messages arrive on one lane, or through relays. */
class Pulse {
  isUp = false;
  recoveryMs = 0;
  /** How long the lane has received nothing while it was watched. */
  overdueMs = 0;
  private silentMs = 0;
  private hasArrived = false;

  /** Returns true if it was down. */
  arrived(): boolean {
    const wasDown = !this.isUp;
    this.isUp = this.hasArrived = true;
    return wasDown;
  }

  advance(stepMs: number, isWatched: boolean, timing: Timing, delayMs: number): void {
    this.silentMs = this.hasArrived ? 0 : this.silentMs + stepMs;
    // A peer needs time to learn that it is being watched.
    if (!isWatched) this.overdueMs = -timing.heartbeatIntervalMs;
    else this.overdueMs = this.hasArrived ? 0 : this.overdueMs + stepMs;
    this.hasArrived = false;
    this.recoveryMs = Math.max(0, this.recoveryMs - stepMs);
    this.isUp &&=
      this.overdueMs - delayMs < WATCHED_HEARTBEATS * timing.heartbeatIntervalMs &&
      this.silentMs - delayMs < UNWATCHED_ELECTIONS * timing.electionTimeoutMs;
  }

  penalize(stepMs: number, { electionTimeoutMs }: Timing): void {
    const limitMs = MAX_RECOVERY_ELECTIONS * electionTimeoutMs;
    this.recoveryMs = Math.min(limitMs, this.recoveryMs + RECOVERY_FACTOR * stepMs);
  }

  cost(base: number): number {
    if (!this.isUp) return Infinity;
    return this.recoveryMs > 0 ? base + RECOVERY_COST : base;
  }
}

export class Neighbor {
  readonly id: MemberId;
  /** False until its addition has been applied locally. */
  isMember = false;
  readonly stream = new Pulse();
  readonly post = new Pulse();
  /** The neighbor's reports, as forwarded by other members. */
  readonly relay = new Pulse();
  readonly size = new SizeCheck();
  readonly congestion = new Congestion();
  /** The neighbor's latest report. Undefined if it has sent none, as etcd never does. */
  report: LinkReport | undefined = undefined;
  /** How the neighbor receives from this member. Undefined if it receives nothing. */
  outbound: Reception | undefined = undefined;
  /** The path to the neighbor. Undefined if that is the direct stream, or if there is no path. */
  detour: readonly MemberId[] | undefined = undefined;
  /** Since when there has been a path in both directions; 0 if there is none. */
  reachableSinceMs = 0;
  /** Every path to it drops large packets. */
  hasOnlySmallPath = false;
  arrivesByDetour = false;
  /** Something other than an append was sent on its stream in this heartbeat interval. */
  wasSentTo = false;
  /** How long the neighbor has been running while this member could not connect to it. */
  undialableMs = 0;
  private degradedMs = 0;
  private reportAgeMs = 0;
  private readonly ownTiming: Timing;
  /** The longer intervals of the neighbor's settings and this member's. */
  private timing: Timing;

  constructor(id: MemberId, timing: Timing) {
    this.id = id;
    this.timing = this.ownTiming = timing;
  }

  get isAlive(): boolean {
    return this.report !== undefined && (this.stream.isUp || this.post.isUp || this.relay.isUp);
  }

  /** Whether a connection that this member opens to it is known to work, for data of any size. */
  get isDialable(): boolean {
    if (this.dropsLargePackets || isSmallOnly(this.outbound)) return false;
    return this.outbound !== undefined && (this.outbound.lane === 'post' || this.stream.isUp);
  }

  /** Whether the link from the neighbor to this member drops large packets. */
  get dropsLargePackets(): boolean {
    return (this.size.missingMs ?? 0) >= this.timing.electionTimeoutMs;
  }

  get isSteady(): boolean {
    return this.stream.cost(STREAM_COST) === STREAM_COST && !this.dropsLargePackets;
  }

  /**
   * Requires a whole interval without messages, because a healthy stream receives nothing for half
   * an interval after each halfway check (see `Router.schedule`).
   */
  get hasMissedHeartbeat(): boolean {
    const { stream, report, timing } = this;
    return stream.isUp && stream.overdueMs >= timing.heartbeatIntervalMs && report !== undefined;
  }

  get inbound(): Reception {
    const stream = this.stream.cost(STREAM_COST);
    const post = this.post.cost(POST_COST);
    const cost = Math.min(stream, post) + (this.dropsLargePackets ? SMALL_ONLY_COST : 0);
    return {
      from: this.id,
      cost: cost === Infinity ? 0 : cost,
      lane: post < stream ? 'post' : 'stream',
      isBroken:
        !this.isSteady && this.degradedMs >= BROKEN_ELECTIONS * this.timing.electionTimeoutMs,
    };
  }

  accept(report: LinkReport): void {
    const slower = (name: keyof Timing) => Math.max(this.ownTiming[name], report.timing[name]);
    this.timing = {
      heartbeatIntervalMs: slower('heartbeatIntervalMs'),
      electionTimeoutMs: slower('electionTimeoutMs'),
    };
    if (this.report !== undefined && this.report.process !== report.process) this.size.forget();
    this.report = report;
    this.reportAgeMs = 0;
  }

  has(condition: number): boolean {
    return this.isAlive && ((this.report?.conditions ?? 0) & condition) !== 0;
  }

  receptionOf(id: MemberId): Reception | undefined {
    return this.report?.receptions.find(({ from, cost }) => from === id && cost > 0);
  }

  advance(stepMs: number, isWatched: boolean): void {
    const { stream, post, relay, timing } = this;
    const { delayTicks } = this.congestion;
    const delayMs = delayTicks * this.ownTiming.heartbeatIntervalMs;
    // A link is at fault only while both of its ends are running.
    const isJudged = this.isAlive && this.isMember && !this.has(Condition.Joining);
    if (isJudged && (stream.isUp || post.isUp)) this.size.advance(stepMs, delayTicks);
    if (isJudged && (!stream.isUp || this.dropsLargePackets)) this.degradedMs += stepMs;
    if (isJudged && !stream.isUp) {
      stream.penalize(stepMs, timing);
      if (!post.isUp) post.penalize(stepMs, timing);
    }
    if (this.isSteady) this.degradedMs = 0;
    if (this.isDialable) this.undialableMs = 0;
    else if (this.isAlive) this.undialableMs += stepMs;
    // A neighbor that needs a detour reports at every heartbeat. If its reports stop, it may have
    // been rolled back to a version without a router, so its last report expires.
    if (this.detour !== undefined) this.reportAgeMs += stepMs;
    if (this.reportAgeMs > UNWATCHED_ELECTIONS * timing.electionTimeoutMs) this.report = undefined;
    stream.advance(stepMs, isWatched, timing, delayMs);
    post.advance(stepMs, true, timing, delayMs);
    relay.advance(stepMs, true, timing, delayMs);
  }

  /**
   * Marks the neighbor as down because its process seems to be gone. Its next report reverses that.
   */
  lose(): void {
    this.stream.isUp = this.post.isUp = this.relay.isUp = false;
    this.size.forget();
  }
}
