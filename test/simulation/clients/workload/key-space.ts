// The small set of keys that all clients contend for, and the ranges they request.
import {
  EMPTY_BYTES,
  bytesFromLatin1,
  type KeyRange,
} from '../../../../node/src/foundation/base/index.ts';
import type { SimRandom } from '../../world/random.ts';

/** Adjacent key prefixes. */
const DIRECTORIES = ['/a/', '/b/', '/c/'] as const;
const LARGE_VALUE_BYTES = 6 * 1024;

export class KeySpace {
  /** Latin1. */
  readonly keys: readonly string[];

  constructor(count: number) {
    this.keys = Array.from(
      { length: count },
      (_, i) => `${DIRECTORIES[i % DIRECTORIES.length]}${i}`,
    );
  }

  /** Biased toward the first few keys, to create contention. */
  any(random: SimRandom): string {
    const few = Math.max(1, Math.floor(this.keys.length / 4));
    // In range.
    return this.keys[random.chance(0.4) ? random.below(few) : random.below(this.keys.length)]!;
  }

  /** Up to `count` distinct keys. */
  several(random: SimRandom, count: number): string[] {
    return random.shuffled(this.keys).slice(0, count);
  }

  /** One prefix, two prefixes, all keys, all from a key on, or between two keys. */
  range(random: SimRandom): KeyRange {
    const kind = random.below(10);
    if (kind < 4) return prefixRange(random.pick(DIRECTORIES));
    if (kind < 6) return prefixRange('/');
    if (kind < 7) return rangeOf('\0', '\0');
    if (kind < 8) return rangeOf(this.any(random), '\0');
    // Two were sorted.
    const [lo, hi] = [this.any(random), this.any(random)].sort() as [string, string];
    return rangeOf(lo, lo === hi ? `${hi}\0` : hi);
  }

  /** One key, or a range. */
  keyOrRange(random: SimRandom, rangeProbability: number): KeyRange {
    return random.chance(rangeProbability) ? this.range(random) : oneKey(this.any(random));
  }
}

export function oneKey(key: string): KeyRange {
  return { key: bytesFromLatin1(key), rangeEnd: EMPTY_BYTES };
}

export function rangeOf(key: string, rangeEnd: string): KeyRange {
  return { key: bytesFromLatin1(key), rangeEnd: bytesFromLatin1(rangeEnd) };
}

/** All keys that begin with `prefix`, whose last character is not 0xff. */
export function prefixRange(prefix: string): KeyRange {
  const last = prefix.charCodeAt(prefix.length - 1);
  return rangeOf(prefix, prefix.slice(0, -1) + String.fromCharCode(last + 1));
}

/** Values that are unique within a run, made of the writer's name and a counter. Some are large. */
export class Values {
  private readonly writer: string;
  private written = 0;

  constructor(writer: string) {
    this.writer = writer;
  }

  next(random: SimRandom): Uint8Array {
    const name = `${this.writer}.${++this.written}`;
    const kind = random.below(40);
    if (kind > 1) return bytesFromLatin1(name);
    const length = kind === 0 ? random.between(1024, LARGE_VALUE_BYTES) : random.between(20, 300);
    return bytesFromLatin1(name.padEnd(length, '.'));
  }
}
