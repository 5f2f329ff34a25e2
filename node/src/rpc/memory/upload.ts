// The permission to send one large request. Until it is granted, flow control keeps the rest of the
// request with the client.
import type { Timer } from '../../base/world.ts';
import type { Claim } from './claim.ts';

/**
 * A request keeps its place while it is processed, so that clients send no faster than writes are
 * committed. This limits that time, because a lock can wait indefinitely.
 */
const PROCESSING_MS = 2_000;

export class Upload {
  isGranted = false;
  private readonly claim: Claim;
  private readonly bytes: number;
  private isEnded = false;
  private stopWaiting: (() => void) | undefined = undefined;
  private timer: Timer | undefined = undefined;

  /** @param resume called after the wait, unless the upload is granted at once */
  constructor(claim: Claim, bytes: number, resume: () => void) {
    this.claim = claim;
    this.bytes = bytes;
    if (!this.tryToStart(false)) void this.wait().then(resume);
  }

  onCancel(callback: () => void): () => void {
    this.stopWaiting = callback;
    return () => (this.stopWaiting = undefined);
  }

  /** Call when the whole request has been received. */
  arrived(): void {
    if (!this.isEnded) this.timer ??= this.claim.pool.clock.after(PROCESSING_MS, () => this.end());
  }

  end(): void {
    if (this.isEnded) return;
    this.isEnded = true;
    this.timer?.cancel();
    this.stopWaiting?.();
    if (this.isGranted) this.claim.release(this.bytes);
  }

  private async wait(): Promise<void> {
    do await this.claim.wait(this);
    while (!this.isEnded && !this.tryToStart(true));
  }

  private tryToStart(hasWaited: boolean): boolean {
    this.isGranted = this.claim.admits(this.bytes, hasWaited);
    if (this.isGranted) this.claim.add(this.bytes);
    return this.isGranted;
  }
}
