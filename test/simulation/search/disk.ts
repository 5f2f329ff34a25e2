// A model of a data directory.
import type { ClusterMember } from '../../../node/src/store/apply/index.ts';
import { assert } from '../../../node/src/foundation/base/index.ts';
import type { LostState, StoredLog } from '../../../node/src/store/integrity/index.ts';
import type { DiskPosition, DiskWrite } from '../../../node/src/store/raft/index.ts';
import { HardState, type Entry } from '../../../node/src/foundation/wire/gen/raft.ts';
import { entriesIn, idOf } from './entries.ts';
import type { WritePart } from './events.ts';

export class ModelDisk {
  hardState = HardState.create();
  /** They start at index 1. Those up to `base` stand for a snapshot. */
  entries: Entry[] = [];
  base = 0;
  /** The applied entries. */
  database: Entry[] = [];
  joined: readonly ClusterMember[] | undefined = undefined;
  lost: LostState | undefined = undefined;
  /** By the peer's ID. */
  readonly positions = new Map<number, DiskPosition>();

  get log(): StoredLog {
    const { hardState, entries, base } = this;
    return { start: idOf(entries[base - 1]), entries: entries.slice(base), hardState };
  }

  write({ entries, snapshot, hardState }: DiskWrite, part: WritePart): void {
    if (part === 'nothing') return;
    for (const entry of part === 'first' ? entries.slice(0, 1) : entries) {
      assert(entry.index <= this.entries.length + 1, 'the log on disk has no gap');
      this.entries = [...this.entries.slice(0, entry.index - 1), entry];
    }
    // The hard state comes last, and a snapshot counts only with the commit index that covers it.
    if (part !== 'all') return;
    if (snapshot !== undefined) {
      this.entries = entriesIn(snapshot);
      this.base = this.entries.length;
    }
    const { term, vote } = this.hardState;
    assert(hardState.term > term || vote === 0n || vote === hardState.vote, 'a stored vote stays');
    assert(hardState.commit <= this.entries.length, 'the stored commit index is within the log');
    this.hardState = hardState;
  }

  /** The database is committed in batches, so at worst it goes back to the last snapshot. */
  recoverDatabase(isKept: boolean): void {
    if (!isKept || this.database.length < this.base)
      this.database = this.entries.slice(0, this.base);
  }
}
