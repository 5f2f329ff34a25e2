// Filters, sorts and limits the keys of a range by what the index knows, so that only the values
// in the result are read.
import { Selection, type Order, type Steps } from '../../../foundation/base/index.ts';
import type { KeyInterval } from './key-range.ts';
import { checkRetained } from './read.ts';
import type { StoreState } from './state.ts';

export interface IndexedKey {
  /** As latin1. */
  readonly key: string;
  /** Ascends with the key, and is faster to compare. */
  readonly position: number;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly sub: number;
  readonly version: number;
}

export interface Arrangement {
  /** Only this many keys from the start of the range are considered. */
  readonly limit?: number | undefined;
  readonly accepts?: ((modRevision: number, createRevision: number) => boolean) | undefined;
  /** Defaults to the key. Ties are in ascending key order. */
  readonly sortBy?: keyof typeof ASCENDING | undefined;
  readonly isDescending?: boolean | undefined;
  /** The limit that applies after filtering and sorting. */
  readonly keep?: number | undefined;
}

const ASCENDING = {
  position: (a, b) => a.position - b.position,
  createRevision: (a, b) => a.createRevision - b.createRevision,
  modRevision: (a, b) => a.modRevision - b.modRevision,
  version: (a, b) => a.version - b.version,
} satisfies Record<string, Order<IndexedKey>>;

/**
 * Each step reads one leaf of the index.
 * @param main the revision to read at
 * @throws EtcdError Compacted
 */
export function* selectKeys(
  current: () => StoreState,
  range: KeyInterval,
  main: number,
  { limit, accepts, sortBy = 'position', isDescending = false, keep = 0 }: Arrangement,
): Steps<Selection<IndexedKey>> {
  const ascending = ASCENDING[sortBy];
  const order: Order<IndexedKey> = isDescending ? (a, b) => ascending(b, a) : ascending;
  const selection = new Selection(order, keep);
  // In ascending key order, one key past the limit shows that there are more.
  const enough = order === ASCENDING.position && keep > 0 ? keep + 1 : Infinity;
  const to = range.to ?? `${range.from}\0`;
  let position = 0;
  let isDone = false;
  for (let from: string | undefined = range.from; from !== undefined && !isDone;) {
    if (from !== range.from) yield;
    const { index, compactRevision } = current();
    const { pool } = index;
    checkRetained(main, compactRevision, main);
    const next = index.nextPiece(from, to);
    index.visit(from, next ?? to, main, (key, record) => {
      const modRevision = pool.mainOf(record);
      const createRevision = pool.createdOf(record);
      if (accepts?.(modRevision, createRevision) !== false) {
        const sub = pool.subOf(record);
        const version = pool.versionOf(record);
        selection.offer({ key, position, createRevision, modRevision, sub, version });
      }
      isDone = ++position === limit || selection.items.length === enough;
      return !isDone;
    });
    yield* selection.trim();
    from = next;
  }
  yield* selection.finish();
  return selection;
}
