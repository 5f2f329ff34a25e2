// Finds a revision in a key's chain of records. A chain can only be walked from its newest record,
// so a long one gets a list of shortcuts when its history is first read. Without them, replaying the
// history of a busy key would take quadratic time.
import { NO_RECORD, type RevisionPool } from './revision-pool.ts';

/** The records between two shortcuts. Each shortcut takes 8 bytes. */
const STRIDE = 32;
/** Most reads are of recent revisions, and must not pay for building the shortcuts. */
const STEPS_BEFORE_SHORTCUTS = 2 * STRIDE;

export class ChainSearch {
  private readonly pool: RevisionPool;
  /** By slot, oldest first. The slot itself is none, because its revision changes. */
  private readonly shortcuts = new Map<number, number[]>();

  constructor(pool: RevisionPool) {
    this.pool = pool;
  }

  /** The newest record at or before `main`, or NO_RECORD. */
  latestAsOf(slot: number, main: number): number {
    const { pool } = this;
    let record = slot;
    for (let steps = 0; record !== NO_RECORD && pool.mainOf(record) > main; steps++) {
      if (steps === STEPS_BEFORE_SHORTCUTS) record = this.skip(slot, record, main);
      record = pool.olderOf(record);
    }
    return record;
  }

  /** Call before records of the chain are released or moved. */
  forget(slot: number): void {
    if (this.shortcuts.size > 0) this.shortcuts.delete(slot);
  }

  /** The oldest shortcut after `main`, unless `reached` is older. */
  private skip(slot: number, reached: number, main: number): number {
    const { pool } = this;
    const shortcuts = this.shortcutsOf(slot);
    let lo = 0;
    for (let hi = shortcuts.length; lo < hi;) {
      const middle = (lo + hi) >>> 1;
      if (pool.mainOf(shortcuts[middle]!) > main) hi = middle;
      else lo = middle + 1;
    }
    const found = shortcuts[lo];
    return found !== undefined && pool.mainOf(found) < pool.mainOf(reached) ? found : reached;
  }

  /** Extends them to the records that were added since the last call. */
  private shortcutsOf(slot: number): readonly number[] {
    const shortcuts = this.shortcuts.get(slot) ?? [];
    this.shortcuts.set(slot, shortcuts);
    const end = shortcuts.at(-1) ?? NO_RECORD;
    const added: number[] = [];
    for (let record = slot, steps = 0; record !== end; record = this.pool.olderOf(record))
      if (++steps % STRIDE === 0) added.push(record);
    // The oldest can be right next to `end`.
    for (let at = added.length - 2; at >= 0; at--) shortcuts.push(added[at]!);
    return shortcuts;
  }
}
