/**
 * npm run bench:cold [-- --rounds 3]
 *
 * Runs etcd's own benchmark four times on a new cluster of three, with a connection for each
 * client, as people do when they first try a store.
 */
import { parseArgs } from 'node:util';
import { EtcdctlCluster } from '../../support/etcdctl-cluster.ts';
import { removeScratchDirectories, scratchDirectory } from '../../support/paths.ts';
import { binaryOf, buildGenerators, etcdBenchmark } from '../lib/generator.ts';
import { snapshot, used } from '../lib/measure.ts';
import { median } from '../lib/statistics.ts';
import { asMarkdown } from '../lib/table.ts';
import type { Server } from '../lib/workload.ts';

const PUTS = 30_000;
const RUNS = 4;
const SETUPS = [
  { title: '100 clients, mutual TLS', clients: 100, tls: true },
  { title: '1,000 clients, no TLS', clients: 1000, tls: false },
];

type Setup = (typeof SETUPS)[number];
type Figures = Record<'perSecond' | 'cpuUs' | 'p99Ms', number>;
type Round = Record<Server, Figures[]>;

async function runsOf(server: Server, { clients, tls }: Setup): Promise<Figures[]> {
  const directory = scratchDirectory('bench-cold');
  const binary = binaryOf(server);
  const cluster = await EtcdctlCluster.start({ binary, members: 3, tls, directory });
  try {
    const runs: Figures[] = [];
    const put = ['put', '--val-size=256', `--total=${PUTS}`];
    while (runs.length < RUNS) {
      const before = snapshot(cluster);
      const { seconds, p99Ms = NaN } = await etcdBenchmark(cluster, clients, PUTS, put, clients);
      const { cpuUs } = used(before, snapshot(cluster));
      runs.push({ perSecond: PUTS / seconds, cpuUs: cpuUs / PUTS, p99Ms });
    }
    return runs;
  } finally {
    await cluster.stop();
    removeScratchDirectories();
  }
}

function rowOf({ title }: Setup, rounds: readonly Round[], run: number): string[] {
  const of = (server: Server, figure: keyof Figures): number =>
    median(rounds.map((round) => round[server][run]![figure]));
  const both = (figure: keyof Figures): string =>
    `${of('ours', figure).toFixed(0)} (${of('etcd', figure).toFixed(0)})`;
  const ratio = of('ours', 'perSecond') / of('etcd', 'perSecond');
  return [title, `${run + 1}`, ratio.toFixed(2), both('perSecond'), both('cpuUs'), both('p99Ms')];
}

const { values } = parseArgs({ options: { rounds: { type: 'string', default: '3' } } });
await buildGenerators();
const rows = [['Load', 'Run', 'Ratio', 'Puts per second', 'CPU per put, µs', 'p99, ms']];
for (const setup of SETUPS) {
  const rounds: Round[] = [];
  while (rounds.length < Number(values.rounds))
    rounds.push({ ours: await runsOf('ours', setup), etcd: await runsOf('etcd', setup) });
  for (let run = 0; run < RUNS; run++) rows.push(rowOf(setup, rounds, run));
}
console.log(asMarkdown(rows, 1));
