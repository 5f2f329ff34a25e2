/** The rows of the sweep. None has a fault. */

export interface Load {
  readonly name: string;
  /** What each member can send, to its peers and its clients together. */
  readonly megabits: number;
  readonly roundTripMs: number;
  /** The CPU limit of each member, if any. */
  readonly millicores?: number;
  readonly valueBytes: number;
  readonly writers: number;
  readonly writesEach: number;
  readonly watchers: number;
  readonly listers: number;
}

const link = (megabits: number, roundTripMs: number) => ({ megabits, roundTripMs });
const writes = (writers: number, writesEach: number, valueBytes: number) => ({
  writers,
  writesEach,
  valueBytes,
});
const reads = (watchers: number, listers: number) => ({ watchers, listers });

export const LOADS: readonly Load[] = [
  { name: 'slow-large', ...link(3, 20), ...writes(2, 4, 250_000), ...reads(3, 3) },
  { name: 'slow-far', ...link(3, 100), ...writes(20, 10, 2_000), ...reads(20, 20) },
  { name: 'largest', ...link(10, 0), ...writes(3, 3, 900_000), ...reads(0, 3) },
  { name: 'far', ...link(100, 100), ...writes(12, 5, 300_000), ...reads(6, 6) },
  { name: 'listers', ...link(100, 2), ...writes(20, 50, 2_000), ...reads(0, 200) },
  { name: 'watchers', ...link(1000, 0), ...writes(1, 2, 500_000), ...reads(600, 0) },
  { name: 'writers', ...link(1000, 0), ...writes(100, 1, 1_000_000), ...reads(0, 0) },
  {
    name: 'cpu-small',
    ...link(1000, 0),
    millicores: 100,
    ...writes(30, 20, 256),
    ...reads(30, 30),
  },
  {
    name: 'cpu-large',
    ...link(100, 20),
    millicores: 100,
    ...writes(4, 5, 500_000),
    ...reads(6, 6),
  },
  {
    name: 'cpu-many',
    ...link(100, 20),
    millicores: 250,
    ...writes(100, 3, 2_000),
    ...reads(150, 150),
  },
];
