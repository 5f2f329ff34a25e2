// A map and a set for collections that grow with user data. V8's Map and Set throw beyond 2^24
// entries (including deleted ones) and stall the process while rehashing a large table. These fill
// one native table and then shard additional keys. Iteration order is unspecified, and entries may
// be deleted during iteration.

type Key = string | bigint;

/** Mutable so that tests can lower it. */
export const tableLimit = { entries: 1 << 20 };

const SHARD_BITS = 6;

/**
 * FNV-1a seeded by depth, so that the keys of a full shard are spread out again at the next level.
 */
function shardIndex(key: Key, depth: number): number {
  const text = typeof key === 'string' ? key : key.toString(16);
  let hash = Math.imul(depth + 1, 0x811c9dc5);
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
  return Math.imul(hash ^ (hash >>> 15), 0x9e3779b1) >>> (32 - SHARD_BITS);
}

interface Table<K> {
  readonly size: number;
  has(key: K): boolean;
  delete(key: K): boolean;
}

/** Overflow entries that did not fit in the collection's own table. */
class Shards<K extends Key, Shard extends Table<K>> {
  readonly all: readonly Shard[];
  size = 0;
  private readonly depth: number;

  constructor(depth: number, create: (depth: number) => Shard) {
    this.depth = depth;
    this.all = Array.from({ length: 1 << SHARD_BITS }, () => create(depth + 1));
  }

  of(key: K): Shard {
    return this.all[shardIndex(key, this.depth)]!; // the index has SHARD_BITS bits
  }

  delete(key: K): boolean {
    const existed = this.of(key).delete(key);
    if (existed) this.size--;
    return existed;
  }
}

function* chain<T, Shard>(
  first: Iterable<T>,
  shards: readonly Shard[],
  itemsOf: (shard: Shard) => Iterable<T>,
): Generator<T> {
  yield* first;
  for (const shard of shards) yield* itemsOf(shard);
}

export class LargeMap<K extends Key, V> {
  private readonly table = new Map<K, V>();
  private shards: Shards<K, LargeMap<K, V>> | undefined = undefined;
  private readonly depth: number;

  constructor(depth = 0) {
    this.depth = depth;
  }

  get size(): number {
    return this.table.size + (this.shards?.size ?? 0);
  }

  has(key: K): boolean {
    return this.table.has(key) || this.shards?.of(key).has(key) === true;
  }

  get(key: K): V | undefined {
    const value = this.table.get(key);
    return value === undefined ? this.shards?.of(key).get(key) : value;
  }

  set(key: K, value: V): void {
    const { table } = this;
    if ((this.shards === undefined && table.size < tableLimit.entries) || table.has(key)) {
      table.set(key, value);
      return;
    }
    const shards = (this.shards ??= new Shards(this.depth, newMap<K, V>));
    const shard = shards.of(key);
    shards.size -= shard.size;
    shard.set(key, value);
    shards.size += shard.size;
  }

  delete(key: K): boolean {
    if (this.table.delete(key)) return true;
    if (this.shards?.delete(key) !== true) return false;
    if (this.shards.size === 0) this.shards = undefined;
    return true;
  }

  clear(): void {
    this.table.clear();
    this.shards = undefined;
  }

  values(): Iterable<V> {
    const own = this.table.values();
    return this.shards === undefined ? own : chain(own, this.shards.all, (map) => map.values());
  }

  [Symbol.iterator](): Iterator<[K, V]> {
    const own = this.table.entries();
    return this.shards === undefined ? own : chain(own, this.shards.all, itself<[K, V]>);
  }
}

export class LargeSet<K extends Key> {
  private readonly table = new Set<K>();
  private shards: Shards<K, LargeSet<K>> | undefined = undefined;
  private readonly depth: number;

  constructor(depth = 0) {
    this.depth = depth;
  }

  get size(): number {
    return this.table.size + (this.shards?.size ?? 0);
  }

  has(key: K): boolean {
    return this.table.has(key) || this.shards?.of(key).has(key) === true;
  }

  add(key: K): void {
    const { table } = this;
    if ((this.shards === undefined && table.size < tableLimit.entries) || table.has(key)) {
      table.add(key);
      return;
    }
    const shards = (this.shards ??= new Shards(this.depth, newSet<K>));
    const shard = shards.of(key);
    shards.size -= shard.size;
    shard.add(key);
    shards.size += shard.size;
  }

  delete(key: K): boolean {
    if (this.table.delete(key)) return true;
    if (this.shards?.delete(key) !== true) return false;
    if (this.shards.size === 0) this.shards = undefined;
    return true;
  }

  [Symbol.iterator](): Iterator<K> {
    const own = this.table.values();
    return this.shards === undefined ? own : chain(own, this.shards.all, itself<K>);
  }
}

// Not closures, because a method that creates a closure allocates a context on every call.
const newMap = <K extends Key, V>(depth: number): LargeMap<K, V> => new LargeMap(depth);
const newSet = <K extends Key>(depth: number): LargeSet<K> => new LargeSet(depth);
const itself = <T>(items: Iterable<T>): Iterable<T> => items;
