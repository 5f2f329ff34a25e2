// Charges a response stored in pooled memory to its connection's budget. All pieces are released
// together, once the socket has written them.
import type { Claim } from '../memory/claim.ts';

export class LentMemory {
  private readonly hold: Claim;
  private readonly wholeBytes: number;
  private readonly release: () => void;
  private countedBytes: number;

  /** @param wholeBytes the size of the response, which is fully queued and already charged */
  constructor(hold: Claim, wholeBytes: number, release: () => void) {
    this.hold = hold;
    this.wholeBytes = wholeBytes;
    this.release = release;
    this.countedBytes = wholeBytes;
  }

  /**
   * Charges the bytes still queued, but at least half of the total. A client that reads all but the
   * end of many responses can then tie up at most twice its limit.
   */
  sentDownTo(queuedBytes: number): void {
    const counted = Math.max(queuedBytes, Math.ceil(this.wholeBytes / 2));
    this.hold.release(this.countedBytes - counted);
    this.countedBytes = counted;
  }

  /** Whether none of the response has been passed to the socket. */
  isUntouched(queuedBytes: number): boolean {
    return queuedBytes === this.wholeBytes;
  }

  /** Call once the socket no longer references the memory. */
  readonly giveBack = (): void => {
    this.hold.release(this.countedBytes);
    this.release();
  };
}
