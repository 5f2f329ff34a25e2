// Scans a tree in time slices so that it does not block the event loop.
import { type Clock, EMPTY_BYTES, keyAfter } from '../../base/index.ts';
import type { Tree } from './tree.ts';

const SLICE_MS = 4;
/** Pairs visited between clock checks. */
const PAIRS_PER_CLOCK_CHECK = 64;

/** Visits all pairs of an unchanging tree. Views are valid only during the visit. */
export async function forEachInSlices(
  tree: Tree,
  clock: Clock,
  visit: (key: Uint8Array, value: Uint8Array) => void,
): Promise<void> {
  let from: Uint8Array | undefined = EMPTY_BYTES;
  while (from !== undefined) {
    const start: Uint8Array = from;
    const endMs = clock.monotonicMs() + SLICE_MS;
    let pairs = 0;
    from = undefined;
    const take = (key: Uint8Array, value: Uint8Array): boolean => {
      visit(key, value);
      if (++pairs % PAIRS_PER_CLOCK_CHECK !== 0 || clock.monotonicMs() < endMs) return true;
      from = keyAfter(key);
      return false;
    };
    tree.forEach(start, undefined, take, 'once');
    await clock.yieldNow();
  }
}
