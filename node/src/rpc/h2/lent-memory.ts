// Counts an answer that lies in a MemoryPool against its connection's budget. The pieces go back together, once the socket has
// written all that it got of them.
import type { Hold } from '../budget.ts';

export class LentMemory {
  private readonly hold: Hold;
  private readonly wholeBytes: number;
  /** As Hold has it: an answer longer than the connection's limit. */
  private readonly isLong: boolean;
  private readonly release: () => void;
  private countedBytes: number;

  /** @param wholeBytes of the answer, all queued and counted in `hold` */
  constructor(hold: Hold, wholeBytes: number, isLong: boolean, release: () => void) {
    this.hold = hold;
    this.wholeBytes = wholeBytes;
    this.isLong = isLong;
    this.release = release;
    this.countedBytes = wholeBytes;
  }

  /**
   * Counts what is left in the queue, but never less than half of the whole: a client that takes all but the end of many answers
   * makes the process hold twice what it may, and no more.
   */
  sentDownTo(queuedBytes: number): void {
    const counted = Math.max(queuedBytes, Math.ceil(this.wholeBytes / 2));
    this.hold.release(this.countedBytes - counted, this.isLong);
    this.countedBytes = counted;
  }

  /** Whether the socket got nothing of it. */
  isUntouched(queuedBytes: number): boolean {
    return queuedBytes === this.wholeBytes;
  }

  /** The socket does not read it any more. */
  readonly giveBack = (): void => {
    // The next answer may be made at once, and asks for room.
    this.hold.release(this.countedBytes, this.isLong);
    this.release();
  };
}
