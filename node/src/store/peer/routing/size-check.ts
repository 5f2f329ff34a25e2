// Finds a link that carries small packets but drops large ones, as after an MTU mismatch. A member
// sends a large probe on a separate connection, and a small notice that announces the probe. If
// only the notice arrives, the receiver reports the link. See
// docs/design/peer-protocol.md#large-packets.
import { Message } from '../../../foundation/wire/gen/raft.ts';
import { PacketType, type Timing } from './packets.ts';

/** More than a jumbo frame, and less than TCP's initial window. */
const PADDING = new Uint8Array(10 * 1024);
const IDLE_PROBE_ELECTIONS = 5;

/** Both directions of the link with one neighbor. */
export class SizeCheck {
  /** How long an announced probe has been missing; undefined if none is. */
  missingMs: number | undefined = undefined;
  private received = 0;
  private sent = 0;
  private sinceProbeMs = Infinity;

  /** Call once per heartbeat interval. Returns the packets to send, if a probe is due. */
  beat(timing: Timing, isInDoubt: boolean): { notice: Message; probe: Message } | undefined {
    this.sinceProbeMs += timing.heartbeatIntervalMs;
    const intervalMs = (isInDoubt ? 1 : IDLE_PROBE_ELECTIONS) * timing.electionTimeoutMs;
    if (this.sinceProbeMs < intervalMs) return undefined;
    this.sinceProbeMs = 0;
    const index = ++this.sent;
    return {
      notice: Message.create({ type: PacketType.Notice, index }),
      probe: Message.create({ type: PacketType.Probe, index, context: PADDING }),
    };
  }

  /** A probe can overtake its notice. Any probe proves that the link works now. */
  receive({ type, index }: Message): void {
    if (type === PacketType.Probe) {
      this.received = Math.max(this.received, index);
      this.missingMs = undefined;
    } else if (index > this.received) this.missingMs ??= 0;
  }

  /** Part of a large message has arrived, which proves as much as a probe. */
  confirm(): void {
    this.missingMs = undefined;
  }

  /**
   * Call only while small packets arrive. A probe may need a new connection and a TLS handshake, so
   * any delay slows it down many times over.
   */
  advance(stepMs: number, delayTicks: number): void {
    if (this.missingMs !== undefined) this.missingMs += stepMs / (1 + delayTicks / 2);
  }

  /**
   * Call when the neighbor has restarted. Its new process numbers probes from the start, or sends
   * none.
   */
  forget(): void {
    this.received = 0;
    this.missingMs = undefined;
  }
}
