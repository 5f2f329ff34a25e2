// Counts reads, writes and events per prefix. This runs on every request, so prefixes are looked up
// by their bytes, without creating a string.
import {
  bytesFromLatin1,
  copyBytes,
  latin1FromBytes,
  type Random,
} from '../../../foundation/base/index.ts';
import { MAX_PREFIX_BYTES } from './prefixes.ts';

const SLASH = 0x2f;
/** A power of two. The table is at most half full, which keeps collisions rare. */
const SLOTS = 8192;
const MAX_COUNTED = SLOTS / 2;
const FNV_PRIME = 0x0100_0193;

export class PrefixCounts {
  /** Encoded as latin1. */
  readonly prefix: string;
  readonly bytes: Uint8Array;
  readonly hash: number;
  /** Number of keys put or deleted. */
  writes = 0;
  reads = 0;
  /** Events sent to closed watchers. Open watchers keep their own count. */
  events = 0;
  leaseRenewals = 0;

  constructor(bytes: Uint8Array, hash: number) {
    this.prefix = latin1FromBytes(bytes);
    this.bytes = bytes;
    this.hash = hash;
  }

  get total(): number {
    return this.writes + this.reads + this.events + this.leaseRenewals;
  }

  add(other: PrefixCounts): void {
    this.writes += other.writes;
    this.reads += other.reads;
    this.events += other.events;
    this.leaseRenewals += other.leaseRenewals;
  }
}

export class PrefixActivity {
  /** Totals of evicted prefixes. */
  readonly other = new PrefixCounts(new Uint8Array(0), 0);
  private readonly depth: number;
  /** A random seed, so that clients cannot choose keys that collide. */
  private readonly seed: number;
  private slots = new Array<PrefixCounts | undefined>(SLOTS).fill(undefined);
  private count = 0;

  constructor(depth: number, random: Pick<Random, 'uint32'>) {
    this.depth = depth;
    this.seed = random.uint32() | 0;
  }

  /** Returns the counters for the key's prefix, as defined in prefixes.ts. */
  of(key: Uint8Array): PrefixCounts {
    const { depth } = this;
    const limit = Math.min(key.length, MAX_PREFIX_BYTES);
    let passing = this.seed;
    let hash = passing;
    let end = 0;
    let parts = 0;
    for (let i = 0; i < limit && parts < depth; i++) {
      const byte = key[i]!;
      passing = Math.imul(passing ^ byte, FNV_PRIME);
      if (byte !== SLASH) continue;
      hash = passing;
      end = i + 1;
      if (i > 0) parts++;
    }
    return this.find(key, end, hash);
  }

  ofName(key: string): PrefixCounts {
    return this.of(bytesFromLatin1(key.slice(0, MAX_PREFIX_BYTES)));
  }

  *all(): Iterable<PrefixCounts> {
    for (const counts of this.slots) if (counts !== undefined) yield counts;
  }

  private find(key: Uint8Array, end: number, hash: number): PrefixCounts {
    let place = (hash ^ (hash >>> 16)) & (SLOTS - 1);
    for (;;) {
      const counts = this.slots[place];
      if (counts === undefined) break;
      if (counts.hash === hash && isPrefix(counts.bytes, key, end)) return counts;
      place = (place + 1) & (SLOTS - 1);
    }
    const added = new PrefixCounts(copyBytes(key, 0, end), hash);
    if (this.count >= MAX_COUNTED) this.evict();
    this.place(added);
    return added;
  }

  private place(counts: PrefixCounts): void {
    let place = (counts.hash ^ (counts.hash >>> 16)) & (SLOTS - 1);
    while (this.slots[place] !== undefined) place = (place + 1) & (SLOTS - 1);
    this.slots[place] = counts;
    this.count++;
  }

  /** Merges the less active half into `other`. */
  private evict(): void {
    const busiest = [...this.all()].sort((a, b) => b.total - a.total);
    for (const counts of busiest.splice(MAX_COUNTED / 2)) this.other.add(counts);
    this.slots = new Array<PrefixCounts | undefined>(SLOTS).fill(undefined);
    this.count = 0;
    for (const counts of busiest) this.place(counts);
  }
}

function isPrefix(prefix: Uint8Array, key: Uint8Array, end: number): boolean {
  if (prefix.length !== end) return false;
  for (let i = end - 1; i >= 0; i--) if (prefix[i] !== key[i]) return false;
  return true;
}
