/** Large requests and the JSON gateway, each with a bystander that reads one small key. */
import { fill } from '../lib/generator.ts';
import type { Setup, Workload } from '../lib/workload.ts';
import { loadWorkload } from './kv.ts';

const FILLED_KEYS = 200_000;
const VALUE_BYTES = 256;

/** A scenario of load/bulk.go. */
interface Scenario {
  readonly name: string;
  readonly requests: number;
  /** The number of keys that a request covers or chooses from. */
  readonly keys: number;
}

/** These exceed the sizes and the numbers of clients of `npm run bench:search`. */
const SCENARIOS: readonly Scenario[] = [
  { name: 'json-get', requests: 10_000, keys: FILLED_KEYS },
  { name: 'json-watch', requests: 1, keys: 8_000 },
  { name: 'delete-watched', requests: 1, keys: 100_000 },
  { name: 'put-1mb', requests: 150, keys: 1 },
];

const setup: Setup = {
  title: 'large requests and the JSON gateway',
  flags: [],
  isSimultaneous: false,
  check: () => undefined,
  start: (cluster, scale) => fill(cluster, Math.ceil(FILLED_KEYS * scale), VALUE_BYTES),
};

export function bulkWorkloads(): Workload[] {
  return SCENARIOS.map(({ name, requests, keys }) => ({
    name: `bulk-${name}-1m-plain`,
    group: 'bulk',
    members: 1,
    tls: false,
    short: false,
    isLong: true,
    setup,
    warmUp: 1,
    ...loadWorkload(
      'bulk',
      1,
      () => requests,
      (scale) => ['--scenario', name, '--keys', String(Math.ceil(keys * scale))],
    ),
  }));
}
