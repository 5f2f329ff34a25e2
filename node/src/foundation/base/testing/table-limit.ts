// Lowers V8's limit on Map and Set entries so that a test can reach it with a few thousand keys.
import { tableLimit } from '../large-collections.ts';

/** While `work` runs, every Map and Set throws beyond `entries`, as V8's do beyond 2^24. */
export async function withTableLimit(entries: number, work: () => unknown): Promise<void> {
  const before = tableLimit.entries;
  const set = Reflect.get(Map.prototype, 'set');
  const add = Reflect.get(Set.prototype, 'add');
  const check = (table: Map<unknown, unknown> | Set<unknown>, key: unknown): void => {
    if (table.size >= entries && !table.has(key)) throw new RangeError('maximum size exceeded');
  };
  tableLimit.entries = entries;
  Reflect.set(
    Map.prototype,
    'set',
    function (this: Map<unknown, unknown>, key: unknown, value: unknown) {
      check(this, key);
      return set.call(this, key, value);
    },
  );
  Reflect.set(Set.prototype, 'add', function (this: Set<unknown>, key: unknown) {
    check(this, key);
    return add.call(this, key);
  });
  try {
    await work();
  } finally {
    tableLimit.entries = before;
    Reflect.set(Map.prototype, 'set', set);
    Reflect.set(Set.prototype, 'add', add);
  }
}
