/** The CPU time of `binnacle ctl` and `binnacle util`, compared with etcdctl and etcdutl. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { oracle, serverBinary } from '../../support/paths.ts';
import { fill } from '../lib/generator.ts';
import { endedChildrenCpuUs } from '../lib/measure.ts';
import type { Cluster, Server, Setup, Workload } from '../lib/workload.ts';

const KEYS = 100_000;
const VALUE_BYTES = 700;
/** The kernel counts CPU time in steps of 10 ms. */
const SHORT_RUNS = 20;

type Tool = 'ctl' | 'util';
type Words = (cluster: Cluster) => string[];

const snapshotOf = ({ directory }: Cluster): string => join(directory, 'snapshot.db');
const ctl =
  (line: string): Words =>
  (cluster) =>
    cluster.etcdctlArgs(['--command-timeout=1m', ...line.split(' ')]);

const SHORTEST: Record<Tool, Words> = { ctl: ctl('get fill/000000000'), util: () => ['version'] };
const LARGE: Record<string, [Tool, Words]> = {
  get: ['ctl', ctl('get fill/ --prefix')],
  'get-hex': ['ctl', ctl('get fill/ --prefix --hex')],
  'get-fields': ['ctl', ctl('get fill/ --prefix -w fields')],
  'get-json': ['ctl', ctl('get fill/ --prefix -w json')],
  'get-keys-json': ['ctl', ctl('get fill/ --prefix --keys-only -w json')],
  'snapshot-status': ['util', (cluster) => ['snapshot', 'status', snapshotOf(cluster)]],
  hashkv: ['util', (cluster) => ['hashkv', snapshotOf(cluster)]],
};

const setup: Setup = {
  title: 'commands',
  flags: [],
  isSimultaneous: false,
  check: () => undefined,
  start: async (cluster, scale) => {
    await fill(cluster, Math.ceil(KEYS * scale), VALUE_BYTES);
    await cluster.ctl('--command-timeout=1m', 'snapshot', 'save', snapshotOf(cluster));
  },
};

export function commandWorkloads(): Workload[] {
  const common = { group: 'command', members: 1, tls: false, short: false } as const;
  const health = shortCommand('ctl', ctl('endpoint health'));
  return [
    { ...common, name: 'ctl-health-1m-mtls', tls: true, isCold: true, run: health },
    { ...common, name: 'ctl-get-1m-plain', setup, run: shortCommand('ctl', SHORTEST.ctl) },
    {
      ...common,
      name: 'command-version-1m-plain',
      setup,
      run: shortCommand('util', SHORTEST.util),
    },
    ...Object.entries(LARGE).map(([name, [tool, words]]) => ({
      ...common,
      name: `command-${name}-1m-plain`,
      setup,
      run: largeCommand(tool, words),
    })),
  ];
}

function shortCommand(tool: Tool, words: Words): Workload['run'] {
  return async (cluster, _, server) => {
    // The first run fills the compile cache.
    await measure(server, tool, words(cluster), 1);
    const { cpuUs, seconds } = await measure(server, tool, words(cluster), SHORT_RUNS);
    return { operations: SHORT_RUNS, seconds, figures: { clientCpuUs: cpuUs } };
  };
}

function largeCommand(tool: Tool, words: Words): Workload['run'] {
  return async (cluster, _, server) => {
    const start = await measure(server, tool, SHORTEST[tool](cluster), 3);
    const { cpuUs, seconds } = await measure(server, tool, words(cluster), 1);
    const figures = { clientCpuUs: cpuUs, workCpuUs: cpuUs - start.cpuUs };
    return { operations: 1, seconds, figures };
  };
}

/** @returns the mean CPU time, and the duration of all runs */
async function measure(server: Server, tool: Tool, words: readonly string[], runs: number) {
  const peer = oracle(tool === 'ctl' ? 'etcdctl' : 'etcdutl');
  const [program, ...first] = server === 'ours' ? [serverBinary, tool] : [peer];
  const beganMs = performance.now();
  const beforeUs = endedChildrenCpuUs();
  for (let run = 0; run < runs; run++) {
    const child = spawn(program, [...first, ...words], { stdio: 'ignore' });
    const [code] = await once(child, 'exit');
    if (code !== 0) throw new Error(`${program} ${words.join(' ')} exited with status ${code}`);
  }
  const cpuUs = (endedChildrenCpuUs() - beforeUs) / runs;
  return { cpuUs, seconds: (performance.now() - beganMs) / 1000 };
}
