/**
 * The load generators: etcd's `benchmark`, and test/bench/load for the workloads that it lacks.
 * Both use etcd's Go client.
 */
import { join } from 'node:path';
import { buildLoad, loadBinary } from '../../support/load.ts';
import { conformanceDirectory, oracle, serverBinary } from '../../support/paths.ts';
import { Background, run } from '../../support/process.ts';
import { endedChildrenCpuUs, snapshot } from './measure.ts';
import type { Cluster, Sample, Server } from './workload.ts';

/** Short enough that a load that hangs leaves time for the rest of the run. */
const TIMEOUT_MS = 2 * 60_000;
/**
 * The slowest step is the backup job of 10 GB, which shares one disk with the member and the
 * bucket.
 */
export const LONG_TIMEOUT_MS = 20 * 60_000;
/**
 * etcd's `benchmark` has opened its connections after a tenth of its work. A run that first reports
 * progress near its end is counted in full.
 */
const STEADY_FROM = 0.1;
const STEADY_UNTIL = 0.6;
export { loadBinary };

export function binaryOf(server: Server): string {
  return server === 'ours' ? serverBinary : oracle('etcd');
}

/** Builds the generators, etcd and `otherOracles` if they are missing or out of date. */
export async function buildGenerators(otherOracles: readonly string[] = []): Promise<void> {
  const options = { timeoutMs: 20 * 60_000, echo: true };
  const oracles = ['etcd', 'etcdctl', 'benchmark', ...otherOracles];
  const built = await run(join(conformanceDirectory, 'build-oracles.sh'), oracles, options);
  if (built.code !== 0) throw new Error(`could not build ${oracles.join(', ')}`);
  await buildLoad();
}

/** One connection per ten clients, as in etcd's performance documentation. */
export function connectionsFor(clients: number): number {
  return Math.max(1, Math.round(clients / 10));
}

function target(
  cluster: Cluster,
  clients: number,
  connections = connectionsFor(clients),
): string[] {
  return [
    ...['--endpoints', cluster.endpoints.join(','), ...cluster.clientFlags],
    ...['--conns', String(connections), '--clients', String(clients)],
  ];
}

/** Runs etcd's `benchmark` with the arguments of one of its commands. */
export async function etcdBenchmark(
  cluster: Cluster,
  clients: number,
  operations: number,
  args: readonly string[],
  connections = connectionsFor(clients),
): Promise<Sample> {
  const before = endedChildrenCpuUs();
  const words = ['--precise', ...target(cluster, clients, connections), ...args];
  let steady: Sample['steady'];
  const outcome = await run(oracle('benchmark'), words, {
    timeoutMs: TIMEOUT_MS,
    onStderr: (chunk) => {
      const done = progressOf(chunk.toString());
      if (steady !== undefined || done < STEADY_FROM || done > STEADY_UNTIL) return;
      steady = { from: snapshot(cluster), operations: operations * (1 - done) };
    },
  });
  if (outcome.code !== 0 || outcome.stdout.includes('Error distribution')) {
    throw new Error(
      `benchmark ${args.join(' ')}: ${(outcome.stdout + outcome.stderr).slice(-2000)}`,
    );
  }
  return {
    ...parseReport(outcome.stdout, operations),
    generatorCpuUs: endedChildrenCpuUs() - before,
    ...(steady === undefined ? {} : { steady }),
  };
}

/** Parses the completed fraction from the stderr of etcd's `benchmark`; 0 if there is none. */
export function progressOf(text: string): number {
  const last = [...text.matchAll(/(\d+) \/ (\d+) \[/g)].at(-1);
  return last === undefined ? 0 : Number(last[1]) / Number(last[2]);
}

/** Parses the last report of etcd's `benchmark` (pkg/report). */
export function parseReport(text: string, operations: number): Sample {
  const report = text.slice(text.lastIndexOf('Summary:'));
  const number = (pattern: RegExp): number | undefined => {
    const found = pattern.exec(report)?.[1];
    return found === undefined ? undefined : Number(found);
  };
  const ms = (pattern: RegExp): number | undefined => {
    const seconds = number(pattern);
    return seconds === undefined ? undefined : seconds * 1000;
  };
  const seconds = number(/Total:\s+([\d.e-]+) secs/);
  const maxMs = ms(/Slowest:\s+([\d.e-]+) secs/);
  if (seconds === undefined || maxMs === undefined) throw new Error(`no report in:\n${text}`);
  const p50Ms = ms(/ 50% in ([\d.e-]+) secs/);
  // There is no 99th percentile for fewer than 100 requests.
  const p99Ms = ms(/ 99% in ([\d.e-]+) secs/) ?? maxMs;
  return { operations, seconds, p99Ms, maxMs, ...(p50Ms === undefined ? {} : { p50Ms }) };
}

/** A load that is connected and waiting to start. */
export interface ReadyLoad {
  /** Resolves when the work is done; the connections stay until `end`. */
  work(): Promise<Sample>;
  end(): Promise<void>;
}

/** Starts a load of test/bench/load and waits until it is ready. */
export async function startLoad(
  cluster: Cluster,
  name: string,
  clients: number,
  operations: number,
  args: readonly string[] = [],
  timeoutMs = TIMEOUT_MS,
): Promise<ReadyLoad> {
  const words = [name, ...target(cluster, clients), '--total', String(operations), ...args];
  const child = new Background(loadBinary, words);
  await child.until((output) => output.includes('ready\n'), timeoutMs);
  return {
    work: async () => {
      child.write('go\n');
      const output = await child.until((text) => /^\{.*\}\n/m.test(text), timeoutMs);
      for (const [line] of output.matchAll(/^trial: .*/gm)) console.log(`        ${line}`);
      return parseResult(output);
    },
    end: async () => {
      await child.stop('SIGKILL');
    },
  };
}

function parseResult(output: string): Sample {
  const line = /^\{.*\}$/m.exec(output)?.[0] ?? '';
  // The format is defined in load/main.go.
  const { extra, ...sample } = JSON.parse(line) as Sample & {
    p999Ms: number;
    extra?: Record<string, number>;
  };
  return { ...sample, ...(extra === undefined ? {} : { figures: extra }) };
}

/** Puts `keys` keys fill/000000000, fill/000000001 and so on. */
export async function fill(cluster: Cluster, keys: number, valueSize: number): Promise<void> {
  const words = ['fill', '--endpoints', cluster.endpoints.join(','), ...cluster.clientFlags];
  const sizes = ['--keys', String(keys), '--value-size', String(valueSize)];
  const outcome = await run(loadBinary, [...words, ...sizes, '--per-txn', '100'], {
    timeoutMs: TIMEOUT_MS,
  });
  if (outcome.code !== 0) throw new Error(outcome.stderr);
}
