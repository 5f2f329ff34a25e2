// `check` runs an experiment under a key prefix that it borrows, and leaves the prefix empty again.
import { Client } from '../../../foundation/client/index.ts';
import type { Command } from '../../terminal/commands.ts';
import { EXIT_ERROR, InputError, UnsupportedError } from '../../terminal/errors.ts';
import { boolFlag, textFlag, type Flags } from '../../terminal/flags.ts';
import { readMetric } from '../../../foundation/client/member-pages.ts';
import { memoryReport, speedReport, type Report } from './check-report.ts';
import { printLines } from './format.ts';
import { interruption } from './interruption.ts';
import { runLoad, type Load, type LoadResult } from './load.ts';
import { quoted } from './quoted.ts';
import { clientOptions, endpointsOf, tlsOf, withClient } from './session.ts';

/**
 * The values of --load. Results are comparable with etcdctl's, because the amounts are the same.
 */
const SIZES = [
  { name: 'small', short: 's', clients: 50, putsPerSecond: 150, puts: 10_000 },
  { name: 'medium', short: 'm', clients: 200, putsPerSecond: 1000, puts: 100_000 },
  { name: 'large', short: 'l', clients: 500, putsPerSecond: 8000, puts: 1_000_000 },
  { name: 'xLarge', short: 'xl', clients: 1000, putsPerSecond: 15_000, puts: 3_000_000 },
];
const CLIENTS_PER_CONNECTION = 50;
const CLEANUP = { timeoutMs: 30_000 };
/** Above this event loop utilization, the client was the bottleneck. */
const BUSY = 0.95;

type Experiment = (size: (typeof SIZES)[number], flags: Flags) => Promise<Report>;

const speed: Experiment = async ({ clients, putsPerSecond }, flags) => {
  const result = await write(flags, {
    clients,
    putsPerSecond,
    durationMs: 60_000,
    keyBytes: 256,
    valueBytes: 1024,
  });
  if (result.busy > BUSY)
    process.stderr.write(
      'The client was CPU-bound, so the cluster may support a higher throughput\n',
    );
  return speedReport(result, putsPerSecond);
};

const memory: Experiment = async ({ clients, puts }, flags) => {
  const [endpoint = ''] = await endpointsOf(flags);
  const timeoutMs = flags.durationMs('command-timeout');
  const resident = () =>
    readMetric('process_resident_memory_bytes', endpoint, tlsOf(flags), timeoutMs);
  const beforeBytes = await resident();
  printLines([
    `Start data scale check for work load [${puts} key-value pairs, 1024 bytes per key-value, ${clients} concurrent clients].`,
  ]);
  const result = await write(flags, { clients, puts, keyBytes: 512, valueBytes: 512 });
  return memoryReport(result, (await resident()) - beforeBytes);
};

export const CHECK_COMMANDS: readonly Command[] = [
  command('perf', speed, 'Check the write performance of the cluster for 60 seconds'),
  command('datascale', memory, 'Measure the memory that a workload uses on the first endpoint'),
];

function command(name: string, experiment: Experiment, summary: string): Command {
  const load = textFlag(
    'load',
    's',
    'Workload size: s (small), m (medium), l (large) or xl (xLarge).',
  );
  return {
    name: `check ${name}`,
    summary,
    examples: [`binnacle ctl check ${name} --load m`],
    flags: [
      { ...load, choices: SIZES.map((size) => size.name) },
      textFlag(
        'prefix',
        `/etcdctl-check-${name}/`,
        'Prefix of the test keys, which are deleted afterwards.',
      ),
      boolFlag('auto-compact', 'Compact the history after the test.'),
      boolFlag('auto-defrag', 'Defragment the endpoints after the test.'),
    ],
    run: (_, flags) => conduct(experiment, flags),
  };
}

async function conduct(experiment: Experiment, flags: Flags): Promise<void> {
  const load = flags.text('load');
  const prefix = flags.text('prefix');
  const size = SIZES.find(({ name, short }) => load === name || load === short);
  if (size === undefined)
    throw new UnsupportedError(`--load=${load} is not a known size; use s, m, l or xl`);
  const { lines, passed } = await withClient(flags, async (client) => {
    if ((await client.count(prefix, { prefix: true })) > 0)
      throw new InputError(
        `prefix ${quoted(prefix)} is in use, and the check would delete its keys; choose another --prefix`,
      );
    return experiment(size, flags).finally(() => reclaim(client, flags));
  });
  printLines(lines);
  if (!passed) process.exitCode = EXIT_ERROR;
}

async function write(flags: Flags, load: Omit<Load, 'prefix' | 'signal'>): Promise<LoadResult> {
  const options = await clientOptions(flags);
  const signal = interruption();
  const length = Math.ceil(load.clients / CLIENTS_PER_CONNECTION);
  const connections = Array.from({ length }, () => new Client(options));
  const result = await runLoad(connections, { ...load, prefix: flags.text('prefix'), signal });
  for (const connection of connections) connection.close();
  signal.throwIfAborted();
  return result;
}

/** Removes the keys and, if requested, their history and their space. */
async function reclaim(client: Client, flags: Flags): Promise<void> {
  const step = async (verb: string, object: string, work: () => Promise<unknown>) => {
    printLines([`${verb}ing ${object}`]);
    await work();
    printLines([`${verb}ed ${object}`]);
  };
  const { revision, deleted } = await client.delete(flags.text('prefix'), {
    prefix: true,
    ...CLEANUP,
  });
  if (deleted === 0) return;
  const compact = () => client.compact(revision, { physical: true, ...CLEANUP });
  if (flags.bool('auto-compact')) await step('Compact', `with revision ${revision}`, compact);
  for (const endpoint of flags.bool('auto-defrag') ? client.endpoints : [])
    await step('Defragment', quoted(endpoint), () => client.maintenance.defragment(endpoint));
}
