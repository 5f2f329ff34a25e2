// Remembers how recent streams were closed, because RFC 9113 section 5.1 handles later frames
// differently for each case. Each slot keeps only its newest stream.

const SLOTS = 256;

export const ClosedBy = {
  /** Never opened, or no longer remembered. */
  Unknown: 0,
  /** The client ended or reset the stream and must not send more frames. */
  Client: 1,
  /** The server reset the stream, so client frames may still be in flight. */
  Server: 2,
} as const;
export type ClosedBy = (typeof ClosedBy)[keyof typeof ClosedBy];

export class ClosedStreams {
  private readonly ids = new Uint32Array(SLOTS);
  private readonly reasons = new Uint8Array(SLOTS);

  add(streamId: number, by: ClosedBy): void {
    const slot = (streamId >>> 1) & (SLOTS - 1);
    this.ids[slot] = streamId;
    this.reasons[slot] = by;
  }

  reason(streamId: number): ClosedBy {
    const slot = (streamId >>> 1) & (SLOTS - 1);
    // Only values of ClosedBy are stored.
    return this.ids[slot] === streamId ? (this.reasons[slot] as ClosedBy) : ClosedBy.Unknown;
  }
}
