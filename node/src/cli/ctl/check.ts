// check perf and check datascale: measure a cluster's throughput and memory use.
import { Client } from '../../client/index.ts';
import { exactly, type Command } from '../../command-line/commands.ts';
import { EXIT_ERROR, ExitError, InputError, UnsupportedError } from '../../command-line/errors.ts';
import { boolFlag, textFlag, type FlagSpec, type Flags } from '../../command-line/flags.ts';
import { readMetric } from '../../status/metric.ts';
import { print } from './format.ts';
import { interruption } from './interruption.ts';
import { runLoad, type Load, type LoadResult } from './load.ts';
import { quoted } from './quoted.ts';
import { clientOptions, endpointsOf, tlsOf } from './session.ts';

/** etcdctl's workloads, keyed by the value of --load. */
const PERF = {
  s: { putsPerSecond: 150, clients: 50 },
  m: { putsPerSecond: 1000, clients: 200 },
  l: { putsPerSecond: 8000, clients: 500 },
  xl: { putsPerSecond: 15000, clients: 1000 },
} as const;
const PERF_SECONDS = 60;
const DATASCALE = {
  s: { puts: 10_000, clients: 50 },
  m: { puts: 100_000, clients: 200 },
  l: { puts: 1_000_000, clients: 500 },
  xl: { puts: 3_000_000, clients: 1000 },
} as const;

const SIZES = { small: 's', medium: 'm', large: 'l', xLarge: 'xl' } as const;
type Size = keyof typeof PERF;

const CLIENTS_PER_CONNECTION = 50;
const CLEANUP_TIMEOUT_MS = 30_000;
/** Above this event loop utilization, the client was the bottleneck. */
const BUSY = 0.95;

const flagsWith = (prefix: string): readonly FlagSpec[] => [
  {
    ...textFlag('load', 's', 'Workload size: s (small), m (medium), l (large) or xl (xLarge).'),
    choices: Object.keys(SIZES),
  },
  textFlag('prefix', prefix, 'Prefix of the test keys, which are deleted afterwards.'),
  boolFlag('auto-compact', 'Compact the history after the test.'),
  boolFlag('auto-defrag', 'Defragment the endpoints after the test.'),
];

export const CHECK_COMMANDS: readonly Command[] = [
  {
    name: 'check perf',
    summary: 'Check the write performance of the cluster for 60 seconds',
    examples: ['binnacle ctl check perf --load m'],
    flags: flagsWith('/etcdctl-check-perf/'),
    run: checkPerf,
  },
  {
    name: 'check datascale',
    summary: 'Measure the memory that a workload uses on the first endpoint',
    examples: ['binnacle ctl check datascale --load s'],
    flags: flagsWith('/etcdctl-check-datascale/'),
    run: checkDatascale,
  },
];

async function checkPerf(args: readonly string[], flags: Flags): Promise<void> {
  exactly(args, 'check perf');
  const { putsPerSecond, clients } = PERF[sizeOf(flags)];
  const sizes = { keyBytes: 256, valueBytes: 1024 };
  const rate = { puts: Infinity, putsPerSecond, durationMs: PERF_SECONDS * 1000 };
  const result = await underLoad(flags, { ...sizes, ...rate, clients });
  const isGood = [
    withoutErrors(result),
    judge(
      result.putsPerSecond / putsPerSecond > 0.9,
      `PASS: Throughput is ${Math.floor(result.putsPerSecond) + 1} writes/s`,
      `FAIL: Throughput too low: ${Math.floor(result.putsPerSecond) + 1} writes/s`,
    ),
    judge(
      result.slowestSeconds <= 0.5,
      `PASS: Slowest request took ${result.slowestSeconds.toFixed(6)}s`,
      `Slowest request took too long: ${result.slowestSeconds.toFixed(6)}s`,
    ),
    judge(
      result.deviationSeconds <= 0.1,
      `PASS: Stddev is ${result.deviationSeconds.toFixed(6)}s`,
      `Stddev too high: ${result.deviationSeconds.toFixed(6)}s`,
    ),
  ].every(Boolean);
  print(isGood ? 'PASS\n' : 'FAIL\n');
  if (isGood) return;
  process.exitCode = EXIT_ERROR;
  if (result.busy > BUSY)
    process.stderr.write(
      'The client was CPU-bound, so the cluster may support a higher throughput\n',
    );
}

async function checkDatascale(args: readonly string[], flags: Flags): Promise<void> {
  exactly(args, 'check datascale');
  const { puts, clients } = DATASCALE[sizeOf(flags)];
  const [endpoint = ''] = await endpointsOf(flags);
  const before = await residentBytes(flags, endpoint);
  print(
    `Start data scale check for work load [${puts} key-value pairs, 1024 bytes per key-value, ${clients} concurrent clients].\n`,
  );
  const sizes = { keyBytes: 512, valueBytes: 512 };
  const rate = { puts, putsPerSecond: Infinity, durationMs: Infinity };
  let after = 0;
  const result = await underLoad(flags, { ...sizes, ...rate, clients }, async () => {
    after = await residentBytes(flags, endpoint);
  });
  if (!withoutErrors(result)) {
    process.exitCode = EXIT_ERROR;
    return;
  }
  const megabytes = (after - before) / 1024 ** 2;
  print(`PASS: Approximate system memory used : ${megabytes.toFixed(2)} MB.\n`);
}

function sizeOf(flags: Flags): Size {
  const text = flags.text('load');
  const size = Object.entries(SIZES).find((names) => names.includes(text))?.[1];
  if (size === undefined) throw new UnsupportedError(`unknown load option ${text}`);
  return size;
}

function judge(isGood: boolean, good: string, bad: string): boolean {
  print(`${isGood ? good : bad}\n`);
  return isGood;
}

function withoutErrors({ errors }: LoadResult): boolean {
  if (errors.size === 0) return true;
  print('FAIL: too many errors\n');
  for (const [text, count] of errors) print(`FAIL: ERROR(${text}) -> ${count}\n`);
  return false;
}

/**
 * Writes keys under the prefix and deletes them afterwards, even if interrupted. @param look called
 * while the keys exist
 */
async function underLoad(
  flags: Flags,
  load: Omit<Load, 'prefix' | 'signal'>,
  look?: () => Promise<void>,
): Promise<LoadResult> {
  const prefix = flags.text('prefix');
  const signal = interruption();
  const options = await clientOptions(flags);
  const connections = Array.from(
    { length: Math.ceil(load.clients / CLIENTS_PER_CONNECTION) },
    () => new Client(options),
  );
  const [first = new Client(options)] = connections;
  try {
    if ((await first.range(prefix, { prefix: true, limit: 1 })).kvs.length > 0)
      throw new InputError(
        `prefix ${quoted(prefix)} has keys. Delete with 'del --prefix ${prefix}' first`,
      );
    try {
      const result = await runLoad(connections, { ...load, prefix, signal });
      await look?.();
      if (signal.aborted) throw new ExitError(EXIT_ERROR, 'interrupted');
      return result;
    } finally {
      await cleanUp(flags, first, prefix);
    }
  } finally {
    for (const connection of connections) connection.close();
  }
}

async function cleanUp(flags: Flags, client: Client, prefix: string): Promise<void> {
  const options = { timeoutMs: CLEANUP_TIMEOUT_MS };
  const { revision } = await client.delete(prefix, { prefix: true, ...options });
  if (flags.bool('auto-compact')) {
    print(`Compacting with revision ${revision}\n`);
    await client.compact(revision, { physical: true, ...options });
    print(`Compacted with revision ${revision}\n`);
  }
  if (!flags.bool('auto-defrag')) return;
  for (const endpoint of client.endpoints) {
    print(`Defragmenting ${quoted(endpoint)}\n`);
    await client.maintenance.defragment(endpoint);
    print(`Defragmented ${quoted(endpoint)}\n`);
  }
}

function residentBytes(flags: Flags, endpoint: string): Promise<number> {
  const timeoutMs = flags.durationMs('command-timeout');
  return readMetric('process_resident_memory_bytes', endpoint, tlsOf(flags), timeoutMs);
}
