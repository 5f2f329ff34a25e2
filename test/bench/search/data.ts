// The shapes of data that workloads run on.
import type { SimRandom } from '../../simulation/world/random.ts';

export interface Data {
  readonly name: string;
  readonly keys: number;
  /** How often each key is written. */
  readonly versions: number;
  /** The length of what all keys start with. */
  readonly prefixBytes: number;
  readonly valueBytes: number;
  /** Whether the keys are written in random order, so that neighbours are stored apart. */
  readonly isScattered: boolean;
  /** This many keys, from the first, are deleted after the last write. */
  readonly deleted: number;
  /** The keys are spread over the leases with IDs from 1 to this. */
  readonly leases: number;
  /** If there are any, authentication is enabled. Together, they cover all keys. */
  readonly permissions: number;
  /** The user's permissions are spread over this many roles. */
  readonly roles: number;
}

/** A workload runs at each of these sizes. */
export const SIZES = [1, 10] as const;

const KINDS: Record<string, (size: number, random: SimRandom) => Partial<Data>> = {
  'small keys': (size) => ({ keys: 2500 * size, valueBytes: 8 }),
  'long history': (size, random) => {
    const keys = random.pick([20, 100]);
    return { keys, versions: (1000 * size) / keys };
  },
  'large lease': (size) => ({ keys: 1500 * size, leases: 1 }),
  'long prefix': (size, random) => ({ keys: 400 * size, prefixBytes: random.pick([200, 1000]) }),
  'many permissions': (size, random) => ({
    keys: 500 * size,
    permissions: 25 * size,
    roles: random.pick([1, 10 * size]),
    leases: random.pick([0, 20]),
  }),
  objects: (size) => ({ keys: 400 * size, valueBytes: 2000 }),
  'many leases': (size) => ({ keys: 200 * size, leases: 200 * size }),
  'deleted keys': (size) => ({ keys: 1200 * size, deleted: 1100 * size }),
  'large values': (size) => ({ keys: 10 * size, valueBytes: 100_000 }),
};

/** Consecutive numbers go through all kinds. The draws do not depend on the size. */
export function drawData(random: SimRandom, number: number, size: number): Data {
  const [name, draw] = Object.entries(KINDS)[number % Object.keys(KINDS).length]!;
  const plain = { keys: 0, versions: 1, prefixBytes: 10, valueBytes: 100 };
  const nothing = { deleted: 0, leases: 0, permissions: 0, roles: 0 };
  return { name, ...plain, ...nothing, isScattered: random.chance(0.5), ...draw(size, random) };
}

/** Numbers from `data.keys` on give new keys, which `wholeOf` includes. */
export const keyOf = ({ prefixBytes }: Data, number: number): Buffer =>
  Buffer.from('/'.padEnd(prefixBytes, 'p') + String(number).padStart(8, '0'));

export const spanOf = (data: Data, from: number, to: number) => ({
  key: keyOf(data, from),
  rangeEnd: keyOf(data, to),
});

export const END = 99_999_999;

export const wholeOf = (data: Data) => spanOf(data, 0, END);

export const valueOf = ({ valueBytes }: Data, number: number): Buffer =>
  Buffer.alloc(valueBytes, `${Math.imul(number, 0x9e3779b1) >>> 0}`);

export const leaseOf = ({ leases }: Data, number: number): bigint =>
  leases === 0 ? 0n : BigInt(1 + (number % leases));

export const liveKeys = ({ keys, deleted }: Data): number => keys - deleted;

/** Visits every live key once in `liveKeys` calls, in no order. */
export const liveNumber = (data: Data, at: number): number =>
  data.deleted + ((at * 7919) % liveKeys(data));
