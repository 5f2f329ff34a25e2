// The keys of one seed, and a model of what a member returns for them.
import {
  SortOrder,
  SortTarget,
  type RangeRequest,
} from '../../node/src/foundation/wire/gen/rpc.ts';
import type { SimRandom } from '../simulation/world/random.ts';
import type { Tally } from '../support/tally.ts';

export const MIB = 1024 ** 2;
export const LARGE_BYTES = 1_000_000;
export const NAME = Buffer.from('data');
export const LEASE = 1n;
export const SHAPES = [
  'large',
  'tiny',
  'skewed',
  'long keys',
  'medium',
  'mixed',
  'leases',
] as const;
export type Shape = (typeof SHAPES)[number];

/** Every value is a prefix of this one, so values sort by their length. */
const VALUE = Buffer.alloc(LARGE_BYTES, 'value');
/** What a decoded key occupies besides its bytes. */
const OVERHEAD_BYTES = 500;
const PADDING = '-';

export const valueOf = (bytes: number): Buffer => VALUE.subarray(0, bytes);

export interface Entry {
  readonly key: Buffer;
  readonly valueBytes: number;
  readonly lease: bigint;
  /** The revision that created the key, once it is written. */
  revision: number;
}

/** Adjacent keys, and the range that selects them. */
export interface Span {
  readonly entries: readonly Entry[];
  readonly range: { readonly key: Buffer; readonly rangeEnd: Buffer };
}

export function keyOf(name: string, at: number, keyBytes: number): Buffer {
  const key = Buffer.allocUnsafe(keyBytes).fill(PADDING);
  key.write(`${name}/${String(at).padStart(8, '0')}`);
  return key;
}

/** The end omits the padding, because two long keys do not fit in a request. */
export function spanOf(entries: readonly Entry[]): Span {
  const last = entries.at(-1)!.key;
  const rangeEnd = Buffer.concat([last.subarray(0, last.indexOf(PADDING)), Buffer.from('~')]);
  return { entries, range: { key: entries[0]!.key, rangeEnd } };
}

/** The keys use at most half of what docs/reference/memory.md allows. Values have no such limit. */
export function drawEntries(random: SimRandom, shape: Shape, limitBytes: number): Entry[] {
  const isSmall = limitBytes <= 512 * MIB;
  const largeKeys = isSmall ? random.between(400, 500) : random.between(700, 800);
  const tinyKeys = random.between(80_000, 120_000) * (isSmall ? 1 : 2);
  const keyBytes = shape === 'long keys' ? random.pick([1000, 4000]) : 20;
  const tiny = (count: number) => Array.from({ length: count }, () => random.between(1, 40));
  const equal = (bytes: number) =>
    Array<number>(Math.floor((largeKeys * LARGE_BYTES) / bytes)).fill(bytes);
  const sizes = {
    large: () => equal(LARGE_BYTES),
    medium: () => equal(random.pick([10_000, 50_000, 250_000])),
    tiny: () => tiny(tinyKeys),
    leases: () => tiny(tinyKeys / 4),
    'long keys': () => tiny((limitBytes - 256 * MIB) / (isSmall ? 2 : 4) / (500 + 3 * keyBytes)),
    // The average value says little about any part of these ranges.
    skewed: () => [...equal(LARGE_BYTES), ...tiny(tinyKeys / 4)],
    mixed: () => random.shuffled([...equal(LARGE_BYTES), ...tiny(tinyKeys / 4)]),
  }[shape]();
  return sizes.map((valueBytes, at) => ({
    key: keyOf(String(NAME), at, keyBytes),
    valueBytes,
    lease: shape === 'leases' ? LEASE + BigInt(at) : LEASE,
    revision: 0,
  }));
}

export const tallyOf = (entries: readonly Entry[]): Tally => ({
  items: entries.length,
  valueBytes: entries.reduce((sum, { valueBytes }) => sum + valueBytes, 0),
});

/** About the memory that these keys need when they are all read at once. */
export const weightOf = (entries: readonly Entry[]): number =>
  entries.reduce((sum, { key, valueBytes }) => sum + key.length + valueBytes + OVERHEAD_BYTES, 0);

/** Splits entries into runs of at most `keys` keys, and of at most `bytes` unless it is one key. */
export function runsOf(entries: readonly Entry[], keys: number, bytes = Infinity): Entry[][] {
  const runs: Entry[][] = [];
  let usedBytes = 0;
  for (const entry of entries) {
    const entryBytes = entry.key.length + entry.valueBytes;
    const last = runs.at(-1);
    usedBytes += entryBytes;
    if (last !== undefined && last.length < keys && usedBytes <= bytes) last.push(entry);
    else {
      runs.push([entry]);
      usedBytes = entryBytes;
    }
  }
  return runs;
}

/** What etcd returns for a request whose range has these entries. */
export function resultOf(entries: readonly Entry[], request: RangeRequest): Tally {
  const { limit, sortOrder, sortTarget, minModRevision, maxCreateRevision } = request;
  if (request.countOnly) return tallyOf([]);
  const readsAll = sortOrder !== SortOrder.NONE || minModRevision + maxCreateRevision > 0;
  const found = (readsAll || limit === 0 ? entries : entries.slice(0, limit + 1)).filter(
    ({ revision }) => revision >= minModRevision && revision <= (maxCreateRevision || Infinity),
  );
  const sign = sortOrder === SortOrder.DESCEND ? -1 : 1;
  if (sortTarget === SortTarget.VALUE) found.sort((a, b) => sign * (a.valueBytes - b.valueBytes));
  else if (sortTarget === SortTarget.KEY && sign < 0) found.reverse();
  else if (sortTarget === SortTarget.MOD || sortTarget === SortTarget.CREATE)
    found.sort((a, b) => sign * (a.revision - b.revision));
  const tally = tallyOf(found.slice(0, limit || undefined));
  return request.keysOnly ? { ...tally, valueBytes: 0 } : tally;
}
