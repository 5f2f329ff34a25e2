// A lightweight histogram for hot paths; the metrics endpoint exports it.

/** The index of the first bound that is at least `value`, or `bounds.length` if there is none. */
export function bucketIndex(bounds: readonly number[], value: number): number {
  let place = 0;
  while (place < bounds.length && value > bounds[place]!) place++;
  return place;
}

/** `count` bounds, each twice the previous one. */
export function exponentialBounds(first: number, count: number): number[] {
  return Array.from({ length: count }, (_, place) => first * 2 ** place);
}

export class Distribution {
  /** Upper bounds, ascending. */
  readonly bounds: readonly number[];
  /** Non-cumulative count per bucket. The last element counts values above all bounds. */
  readonly counts: Float64Array;
  sum = 0;

  constructor(bounds: readonly number[]) {
    this.bounds = bounds;
    this.counts = new Float64Array(bounds.length + 1);
  }

  /** @param times the number of observations of `value` */
  observe(value: number, times = 1): void {
    this.counts[bucketIndex(this.bounds, value)]! += times;
    this.sum += value * times;
  }
}
