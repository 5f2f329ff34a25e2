// Sums by key, without entries for zero.
export class Tally<Key = unknown> extends Map<Key, number> {
  total = 0;

  of(key: Key): number {
    return this.get(key) ?? 0;
  }

  add(key: Key, change: number): void {
    const sum = this.of(key) + change;
    this.total += change;
    if (sum === 0) this.delete(key);
    else this.set(key, sum);
  }
}

export type ReadonlyTally<Key = unknown> = ReadonlyMap<Key, number> &
  Readonly<Pick<Tally<Key>, 'total' | 'of'>>;
