// Lets smaller calls use the memory that is kept for a waiting call, without starving that call.
//
// They may overtake it only while earlier calls would make it wait anyway. In the first round they
// may use all free memory. In the second, which lasts until the calls of the first have finished,
// they may use only what the waiting call does not need. It therefore waits for the earlier calls,
// for those of the first round, and at most briefly for those of the second.
import { Tally } from './tally.ts';

interface Call {
  readonly bytes: number;
  readonly account: { readonly ownBytes: number };
}

export class Overtaking {
  private waiter: Call | undefined = undefined;
  private isFirstRound = true;
  /** The calls of this round, with the most that each has reserved. */
  private readonly calls = new Map<Call, number>();

  /**
   * Returns how much other calls may take now.
   * @param busyBytes what running calls hold
   * @param spareBytes what they may still hold when `waiter` starts
   */
  allowanceBytes(waiter: Call, busyBytes: number, spareBytes: number): number {
    if (waiter !== this.waiter) this.restart(waiter);
    if (this.isFirstRound) {
      if (busyBytes - this.heldBytes() > spareBytes) return Infinity;
      this.isFirstRound = false;
      this.calls.clear();
    }
    const heldBytes = this.heldBytes();
    return busyBytes - heldBytes > spareBytes ? spareBytes - heldBytes : 0;
  }

  restart(waiter?: Call): void {
    this.waiter = waiter;
    this.isFirstRound = true;
    this.calls.clear();
  }

  add(call: Call): void {
    this.calls.set(call, Math.max(call.bytes, this.calls.get(call) ?? 0));
  }

  delete(call: Call): void {
    this.calls.delete(call);
  }

  /**
   * An unsent response outlives its reservation, so the connection's account shows whether a call
   * still holds memory.
   */
  private heldBytes(): number {
    const byAccount = new Tally<Call['account']>();
    for (const [call, bytes] of this.calls) {
      if (call.account.ownBytes === 0) this.calls.delete(call);
      else byAccount.add(call.account, bytes);
    }
    return [...byAccount].reduce(
      (sum, [{ ownBytes }, bytes]) => sum + Math.min(ownBytes, bytes),
      0,
    );
  }
}
