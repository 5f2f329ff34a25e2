// Whether a connection still transfers data, counted in the checks of stalls.ts.

/**
 * Fewer bytes than this do not count as progress. Otherwise a client that transfers a byte now and
 * then could hold its memory forever.
 */
const PROGRESS_BYTES = 4 * 1024;

/** One direction of a connection. */
export class Progress {
  private checks = 0;
  private movedBytes = 0;
  private socketBytes = 0;
  private sendQueueBytes = 0;

  /** The number of consecutive checks without progress. */
  get stillChecks(): number {
    return this.checks;
  }

  onMoved(bytes: number): void {
    this.movedBytes += bytes;
  }

  /** Call when nothing is left to transfer. */
  onFinished(): void {
    this.checks = 0;
  }

  observeSendQueue(bytes: number): void {
    this.movedBytes += Math.max(0, this.sendQueueBytes - bytes);
    this.sendQueueBytes = bytes;
  }

  /** @returns whether a transfer has advanced */
  observe(heldBytes: number, socketBytes: number, countsSocket: boolean): boolean {
    if (countsSocket) this.movedBytes += Math.max(0, socketBytes - this.socketBytes);
    this.socketBytes = socketBytes;
    if (heldBytes === 0 || this.movedBytes >= PROGRESS_BYTES) this.movedBytes = this.checks = 0;
    else this.checks++;
    return heldBytes > 0 && this.stillChecks <= 1;
  }
}
