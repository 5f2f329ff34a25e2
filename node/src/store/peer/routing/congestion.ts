// Tells a full link or a busy member from a failed one. Under load, members measure the round trip
// on their streams, and every check for a failure waits that much longer. See
// docs/design/peer-protocol.md#congestion.
import { Message } from '../../../foundation/wire/gen/raft.ts';
import { PacketType, type Timing } from './packets.ts';

/** TCP needs about this many round trips to deliver a packet that a full queue has dropped. */
const ROUND_TRIPS = 4;
const MAX_DELAY_ELECTIONS = 3;
/** A message is still arriving if its last bytes came within this time, plus the delay. */
const ARRIVAL_HEARTBEATS = 3;

/** A peak is kept for a while, because TCP fills and drains a queue in cycles. */
function decayed(delayMs: number, { heartbeatIntervalMs, electionTimeoutMs }: Timing) {
  const cappedMs = Math.min(delayMs, MAX_DELAY_ELECTIONS * electionTimeoutMs);
  return Math.floor(cappedMs * (1 - heartbeatIntervalMs / (2 * electionTimeoutMs)));
}

/** Both directions of the link with one neighbor. */
export class Congestion {
  /** How many more heartbeat intervals than usual a message may take. */
  delayTicks = 0;
  /** The delay that this member has found, and the one that the neighbor has. */
  private measuredMs = 0;
  private reportedMs = 0;
  /** The last round trip that ended in this interval, and in an earlier one. */
  private roundTripMs: number | undefined = undefined;
  private previousMs = 0;
  private sinceBytesTicks = Infinity;

  /** Whether part of a large message has arrived, and the rest keeps coming. */
  get isArriving(): boolean {
    return this.sinceBytesTicks < ARRIVAL_HEARTBEATS + this.delayTicks;
  }

  onPartOfMessage(): void {
    this.sinceBytesTicks = 0;
  }

  onEndOfMessage(): void {
    this.sinceBytesTicks = Infinity;
  }

  /**
   * Call once per heartbeat interval. Returns a ping to send, unless the link is idle and fast.
   * @param lateMs how late this process has just been in running its timers
   */
  beat(timing: Timing, nowMs: number, lateMs: number, isInDoubt: boolean): Message | undefined {
    // A queue delays one ping after another, whereas an outage ends with a single burst of late
    // ones.
    const lastingMs = Math.min(this.roundTripMs ?? 0, this.previousMs);
    this.previousMs = this.roundTripMs ?? this.previousMs;
    this.roundTripMs = undefined;
    this.sinceBytesTicks++;
    this.measuredMs = decayed(Math.max(this.measuredMs, ROUND_TRIPS * lastingMs, lateMs), timing);
    this.reportedMs = decayed(this.reportedMs, timing);
    const { heartbeatIntervalMs } = timing;
    this.delayTicks = Math.floor(Math.max(this.measuredMs, this.reportedMs) / heartbeatIntervalMs);
    const isSlow = Math.max(this.measuredMs, ROUND_TRIPS * this.previousMs) >= heartbeatIntervalMs;
    if (!isInDoubt && !isSlow) return undefined;
    const index = Math.floor(nowMs);
    return Message.create({ type: PacketType.Ping, index, commit: this.measuredMs });
  }

  /** Returns the response to a ping. */
  receive({ type, index, commit }: Message, nowMs: number): Message | undefined {
    if (type === PacketType.Pong) return void (this.roundTripMs = Math.max(0, nowMs - index));
    this.reportedMs = commit;
    return Message.create({ type: PacketType.Pong, index });
  }
}
