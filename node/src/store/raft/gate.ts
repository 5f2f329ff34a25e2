// Raft assumes that all members share one history of committed entries. After members have lost
// state, there can be two. The gate checks incoming appends and snapshots, and finds those that
// contradict the committed entries in this member's log or database.
import { crc32c, equalBytes } from '../../foundation/base/index.ts';
import { MessageType, type Entry, type Message } from '../../foundation/wire/gen/raft.ts';
import { FIRST_ELECTED_TERM, excludeEachOther, type EntryId } from './entry-id.ts';
import { PreviousChecksum } from './extensions.ts';
import type { Log } from './log.ts';
import { contextOf } from './protocol.ts';

/** How many committed entries `recheckContent` searches for one that is not empty. */
const MAX_RECHECKED_ENTRIES = 64;

/** Another member's entry, and the committed entry of this member that contradicts it. */
export interface Conflict {
  readonly theirs: EntryId;
  readonly ours: EntryId;
}

export class HistoryGate {
  /** A committed entry that the leader must resend for comparison. */
  private recheckIndex: number | undefined = undefined;
  private readonly log: Log;
  private readonly stored: EntryId;

  constructor(log: Log, stored: EntryId) {
    this.log = log;
    this.stored = stored;
  }

  /** Whether the log lacks the last entry of the database. */
  get isBehindDatabase(): boolean {
    return this.stored.index >= this.log.firstIndex && !this.log.has(this.stored);
  }

  get committedId(): EntryId {
    return this.log.idAt(this.log.committed);
  }

  /**
   * Includes uncommitted entries, because Raft treats entries with the same index and term as
   * identical.
   */
  entryWithId(id: EntryId): Entry | undefined {
    return this.log.has(id) ? this.log.at(id.index) : undefined;
  }

  checksumOf(id: EntryId): Uint8Array | undefined {
    const entry = id.term < FIRST_ELECTED_TERM ? undefined : this.entryWithId(id);
    return entry && contextOf(crc32c(0, entry.data) >>> 0, 4);
  }

  /** Checks an append or a snapshot of the current or a later term, before it is received. */
  conflictIn(message: Message): Conflict | undefined {
    const { type, index, logTerm, entries, snapshot } = message;
    if (type === MessageType.MsgSnap && snapshot?.metadata !== undefined)
      return this.conflictWith(snapshot.metadata);
    if (type !== MessageType.MsgApp) return undefined;
    const previous = { index, term: logTerm };
    const checksum = PreviousChecksum.of(message);
    if (checksum !== undefined && !equalBytes(checksum, this.checksumOf(previous) ?? checksum))
      return { theirs: previous, ours: previous };
    const known = Math.max(this.log.lastIndex, this.stored.index);
    if (index >= known && this.log.has(previous)) return undefined;
    let found = this.conflictWith(previous);
    for (const entry of entries) {
      if (found !== undefined || entry.index > known) break;
      found = this.conflictWith(entry, entry.data);
    }
    return found;
  }

  /**
   * If a voter has lost its vote, a term can have two leaders, whose entries differ only in
   * content. This makes the next leader resend a committed entry, so that `conflictIn` can compare
   * it.
   */
  recheckContent(): void {
    const { base, committed } = this.log;
    const after = Math.max(base.index, committed - MAX_RECHECKED_ENTRIES);
    const entry = this.log.slice(after, committed).findLast(({ data }) => data.length > 0);
    this.recheckIndex =
      entry !== undefined && entry.term >= FIRST_ELECTED_TERM ? entry.index : undefined;
  }

  cancelRecheck(): void {
    this.recheckIndex = undefined;
  }

  /** The entry to compare, if the append starts after it and must therefore be rejected. */
  recheckSkippedBy({ index, entries }: Message): number | undefined {
    const wanted = this.recheckIndex;
    if (wanted === undefined || wanted < this.log.firstIndex) return undefined;
    if (index >= wanted) return wanted;
    if (wanted <= index + entries.length) this.cancelRecheck();
    return undefined;
  }

  private conflictWith({ index, term }: EntryId, data?: Uint8Array): Conflict | undefined {
    const { log, stored } = this;
    const theirs = { index, term };
    const ours = log.idAt(Math.max(log.base.index, Math.min(index, log.committed)));
    if (excludeEachOther(theirs, ours)) return { theirs, ours };
    if (excludeEachOther(theirs, stored)) return { theirs, ours: stored };
    if (data === undefined || term < FIRST_ELECTED_TERM) return undefined;
    const own = this.entryWithId(theirs);
    return own === undefined || equalBytes(own.data, data) ? undefined : { theirs, ours: theirs };
  }
}
