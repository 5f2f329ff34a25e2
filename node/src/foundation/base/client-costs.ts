// Per-client resource accounting. Requests and bytes are counted exactly; CPU time is sampled.
import type { Clock, Random } from './world.ts';

/** A client is the set of connections with the same user, certificate and address. */
export class ClientCosts {
  /** Empty when authentication is disabled. */
  readonly user: string;
  readonly certificate: string;
  /** Excludes the port. */
  readonly address: string;
  readonly work: WorkSampler;
  requests = 0;
  receivedBytes = 0;
  sentBytes = 0;
  /** Main-thread time spent on this client. */
  workMs = 0;
  /** These totals have been merged into an aggregate and must no longer be updated. */
  isMerged = false;

  constructor(work: WorkSampler, user: string, certificate: string, address: string) {
    this.work = work;
    this.user = user;
    this.certificate = certificate;
    this.address = address;
  }
}

/** The first pieces of work in each interval are all timed. */
const TIMED_PIECES = 100;
const INTERVAL_MS = 100;
/** After those, one piece in this many is timed and weighted accordingly. */
const PIECES_PER_SAMPLE = 128;

/**
 * Times uninterrupted pieces of work done for clients. Under load it samples at random, so that the
 * totals are unbiased however requests interleave.
 */
export class WorkSampler {
  private readonly clock: Clock;
  private random: number;
  private untilSample = 1;
  /** The number of pieces that the next sample represents. */
  private weight = 1;
  private timedPieces = 0;
  private intervalMs = 0;
  /** Nesting depth of `begin` calls. */
  private depth = 0;
  private client: ClientCosts | undefined;

  constructor(clock: Clock, random: Pick<Random, 'uint32'>) {
    this.clock = clock;
    this.random = random.uint32() | 1;
  }

  /**
   * Starts a piece of work. A nested piece is not timed, but attributes the outer one to `client`.
   * @returns the value to pass to `end`, in the same event-loop iteration
   */
  begin(client: ClientCosts | undefined): number {
    if (client !== undefined || this.depth === 0) this.client = client;
    if (this.depth++ > 0 || --this.untilSample > 0) return 0;
    return this.clock.monotonicMs();
  }

  end(beganMs: number): void {
    this.depth--;
    if (beganMs === 0) return;
    const nowMs = this.clock.monotonicMs();
    if (this.client !== undefined) this.client.workMs += (nowMs - beganMs) * this.weight;
    this.choose(nowMs);
  }

  /** Adds the active time of work that was spread over several event-loop iterations. */
  add(workMs: number): void {
    if (this.client !== undefined) this.client.workMs += workMs;
  }

  /** True while work is sampled instead of timed in full. */
  get isBusy(): boolean {
    return this.weight > 1;
  }

  /** Chooses the next piece to time. */
  private choose(nowMs: number): void {
    if (nowMs - this.intervalMs >= INTERVAL_MS) {
      this.intervalMs = nowMs;
      this.timedPieces = 0;
    }
    const isBusy = this.timedPieces++ >= TIMED_PIECES;
    this.weight = isBusy ? PIECES_PER_SAMPLE : 1;
    this.untilSample = isBusy ? 1 + (this.nextRandom() % (2 * PIECES_PER_SAMPLE - 1)) : 1;
  }

  /** Returns true with a probability of 1/8. */
  isOneOfEight(): boolean {
    return this.nextRandom() >>> 29 === 0;
  }

  /** xorshift */
  private nextRandom(): number {
    let next = this.random;
    next ^= next << 13;
    next ^= next >>> 17;
    next ^= next << 5;
    this.random = next;
    return next >>> 0;
  }
}
