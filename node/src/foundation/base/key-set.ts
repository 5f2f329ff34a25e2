// A set of keys that is built from ranges. It stays fast with 100,000 of them in any order.
import { latin1FromBytes } from './bytes.ts';

/** Sorts after every latin1 string. */
export const AFTER_ALL_KEYS = '\u0100';

/** Keys [from, to) as latin1. */
export interface KeySpan {
  readonly from: string;
  readonly to: string;
}

/** See KeyRange. */
export function spanOf(key: Uint8Array, rangeEnd: Uint8Array): KeySpan {
  const from = latin1FromBytes(key);
  if (rangeEnd.length === 0) return { from, to: `${from}\0` };
  const to = latin1FromBytes(rangeEnd);
  return { from, to: to === '\0' ? AFTER_ALL_KEYS : to };
}

/** Sorted, with a gap between any two spans. */
type Run = readonly KeySpan[];

export class KeySet {
  /**
   * Each run is at least twice as long as the next, so insertion and lookup take logarithmic time.
   */
  private readonly runs: Run[] = [];

  add(span: KeySpan): void {
    if (span.from < span.to) this.push([span]);
  }

  addAll({ runs }: KeySet): void {
    for (const run of runs) this.push(run);
  }

  has(key: string): boolean {
    for (const run of this.runs) if (key < reachFrom(run, key)) return true;
    return false;
  }

  /** Whether the set has every key of a span that is not empty. */
  covers({ from, to }: KeySpan): boolean {
    const { runs } = this;
    while (runs.length > 1) runs.push(union(runs.pop()!, runs.pop()!));
    return runs.length > 0 && to <= reachFrom(runs[0]!, from);
  }

  private push(run: Run): void {
    const { runs } = this;
    let joined = run;
    for (let last = runs.at(-1); last !== undefined; last = runs.at(-1)) {
      if (last.length >= 2 * joined.length) break;
      runs.pop();
      joined = union(last, joined);
    }
    runs.push(joined);
  }
}

/** The end of the last span that starts at or before `key`. */
function reachFrom(run: Run, key: string): string {
  let lo = 0;
  let hi = run.length;
  while (lo < hi) {
    const middle = (lo + hi) >>> 1;
    if (run[middle]!.from <= key) lo = middle + 1;
    else hi = middle;
  }
  return lo > 0 ? run[lo - 1]!.to : '';
}

function union(a: Run, b: Run): Run {
  const joined: KeySpan[] = [];
  let last: KeySpan | undefined;
  for (let i = 0, j = 0; i < a.length || j < b.length;) {
    const isFirst = j === b.length || (i < a.length && a[i]!.from <= b[j]!.from);
    const next = isFirst ? a[i++]! : b[j++]!;
    if (last === undefined || last.to < next.from) joined.push((last = next));
    else if (last.to < next.to) joined[joined.length - 1] = last = { from: last.from, to: next.to };
  }
  return joined;
}
