// What watch needs of the store; storage/mvcc's MvccStore provides it.
import type { Event } from '../wire/gen/kv.ts';

/** Bounds of one read of the history. Only a revision of very many changes takes several reads. */
export interface EventLimits {
  /** Where to begin in the first revision: the `nextSub` of the read before. */
  readonly fromSub: number;
  readonly maxEvents: number;
  /** Encoded bytes of the events. */
  readonly maxBytes: number;
  /** Whether any watcher wants the events of this key (latin1). */
  readonly wants: (key: string) => boolean;
}

export interface WatchableStore {
  /** The newest revision whose changes are complete. */
  readonly revision: number;
  /** Events before this revision may be gone; −1 when nothing was ever compacted. */
  readonly compactRevision: number;
  /**
   * Called at the end of each write transaction with its events; all of them have that revision. Some come ahead of the end, as long
   * as there are `hasMore`.
   */
  onChanges: ((revision: number, events: readonly Event[], hasMore?: boolean) => void) | undefined;
  /** Called when the content was replaced by a later one: a snapshot from the leader. */
  onRestored: (() => void) | undefined;
  /**
   * Wanted events of revisions from `lo` on and before `hi`, in order. Every one below `nextRevision` is returned; that is
   * `hi` when the limits allowed. Of `nextRevision` itself, the changes before `nextSub` are, too.
   */
  eventsBetween(
    lo: number,
    hi: number,
    limits: EventLimits,
  ): { readonly events: readonly Event[]; readonly nextRevision: number; readonly nextSub: number };
  /**
   * The encoded KeyValue of a key as it was at `revision`; undefined when there was none or that revision is compacted. The
   * bytes are valid until the store is used again.
   */
  encodedAt(key: Uint8Array, revision: number): Uint8Array | undefined;
}
