// Delays non-urgent frames so that they can share a later write. A socket write is expensive, and
// an immediate reply makes the client do more work too.
import type { Clock } from '../../../foundation/base/world.ts';

/** A frame is held for up to this long, then waits as long again for a response to piggyback on. */
const DELAY_MS = 25;
/** After receiving this much, a client may enlarge its window once its BDP ping is acknowledged. */
const WORTH_MEASURING_BYTES = 16 * 1024;

/** The part of a connection that delayed frames need. */
export interface DelayedFrameSender {
  /** Bytes sent so far. */
  readonly sentBytes: number;
  /** Queues `frame` for the next write without scheduling one. */
  append(frame: Uint8Array): void;
  /** Writes any appended frames that are still queued. */
  sendAppended(): void;
}

/** The delayed frames of one connection. */
export class DelayedFrames {
  private readonly sender: DelayedFrameSender;
  private readonly frames: HeldFrame;
  /** The acknowledgement of a BDP ping that cannot change the client's estimate yet. */
  private measurement: Uint8Array | undefined = undefined;
  /** The value of `sentBytes` at the client's last BDP ping. */
  private measuredBytes = 0;

  constructor(sender: DelayedFrameSender, timer: DelayTimer) {
    this.sender = sender;
    this.frames = new HeldFrame(sender, timer);
  }

  push(frame: Uint8Array): void {
    this.frames.push(frame);
  }

  /**
   * Queues the acknowledgement of a BDP ping. grpc-go sends such a ping whenever it receives data
   * and has none outstanding, and has no timeout for it. On a quiet connection, holding the
   * acknowledgement therefore saves a read and a write for each response.
   */
  pushBdpAck(frame: Uint8Array): void {
    const isWorthIt = this.isWorthMeasuring();
    this.measuredBytes = this.sender.sentBytes;
    // Well-behaved clients have only one ping outstanding.
    if (this.measurement !== undefined) this.frames.push(this.measurement);
    this.measurement = isWorthIt ? undefined : frame;
    if (isWorthIt) this.frames.push(frame);
  }

  /** Call before each write. */
  sending(): void {
    if (this.measurement === undefined || !this.isWorthMeasuring()) return;
    this.sender.append(this.measurement);
    this.measurement = undefined;
  }

  private isWorthMeasuring(): boolean {
    return this.sender.sentBytes - this.measuredBytes >= WORTH_MEASURING_BYTES;
  }
}

/** Holds at most one frame. A second frame releases both. */
class HeldFrame {
  private readonly sender: DelayedFrameSender;
  private readonly timer: DelayTimer;
  private frame: Uint8Array | undefined = undefined;
  private isScheduled = false;

  constructor(sender: DelayedFrameSender, timer: DelayTimer) {
    this.sender = sender;
    this.timer = timer;
  }

  get isHeld(): boolean {
    return this.frame !== undefined;
  }

  push(frame: Uint8Array): void {
    if (this.frame === undefined) this.frame = frame;
    else {
      this.release();
      this.sender.append(frame); // well-behaved clients have only one ping outstanding
    }
    if (this.isScheduled) return;
    this.isScheduled = true;
    this.timer.add(this);
  }

  release(): void {
    if (this.frame === undefined) return;
    this.sender.append(this.frame);
    this.frame = undefined;
  }

  onTimer(): void {
    if (this.isHeld) {
      this.release();
      this.timer.add(this);
      return;
    }
    this.isScheduled = false;
    this.sender.sendAppended();
  }
}

/** One timer for any number of connections. A frame added later waits less than the full delay. */
export class DelayTimer {
  private readonly clock: Clock;
  private waiting: HeldFrame[] = [];
  private readonly wake = (): void => {
    const { waiting } = this;
    this.waiting = [];
    for (const frame of waiting) frame.onTimer();
  };

  constructor(clock: Clock) {
    this.clock = clock;
  }

  add(frame: HeldFrame): void {
    if (this.waiting.push(frame) === 1) this.clock.after(DELAY_MS, this.wake);
  }
}
