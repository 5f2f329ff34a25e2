// The large buffers in one stream's queue that other responses may contain too. The ledger charges
// such a buffer once, for as long as any queue has it.
import type { Ledger } from './ledger.ts';

/** Looking up smaller buffers would cost more than sharing them saves. */
const SHARED_BYTES = 16 * 1024;

export const isWorthSharing = (part: Uint8Array): boolean => part.length >= SHARED_BYTES;

export class SharedParts {
  private readonly ledger: Ledger;
  /** In the order of the queue. */
  private readonly parts: Uint8Array[] = [];

  constructor(ledger: Ledger) {
    this.ledger = ledger;
  }

  add(part: Uint8Array): void {
    this.parts.push(part);
    this.ledger.addReference(part);
  }

  /** Call for each part that leaves the queue, shared or not. */
  sent(part: Uint8Array): void {
    if (part !== this.parts[0]) return;
    this.parts.shift();
    this.ledger.removeReference(part);
  }

  release(): void {
    for (const part of this.parts.splice(0)) this.ledger.removeReference(part);
  }
}
