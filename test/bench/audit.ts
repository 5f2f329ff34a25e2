/**
 * `node_modules/.bin/node test/bench/audit.ts [--rounds N]` measures the CPU that audit logging
 * adds to a write. Each round sends the same puts to etcd and to a member with logging off, in
 * batch mode and in blocking mode.
 */
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { EtcdctlCluster } from '../support/etcdctl-cluster.ts';
import {
  oracle,
  removeScratchDirectories,
  scratchDirectory,
  serverBinary,
} from '../support/paths.ts';
import { startLoad } from './lib/generator.ts';
import { snapshot, used } from './lib/measure.ts';
import { median } from './lib/statistics.ts';

const CLIENTS = 100;
const PUTS = 40_000;
/** Puts of 256 bytes to 100,000 readable keys. */
const PUT = ['--reads', '0', '--keys', '100000', '--prefix', '/config/'];

const { values } = parseArgs({ options: { rounds: { type: 'string', default: '7' } } });
const directory = scratchDirectory('audit');

const audited = (name: string, mode: string): string[] => [
  ...['--audit-log-path', join(directory, name, 'audit.log'), '--audit-log-mode', mode],
];
const SERVERS: Readonly<Record<string, { binary: string; flags: string[] }>> = {
  'no log': { binary: serverBinary, flags: [] },
  batch: { binary: serverBinary, flags: audited('batch', 'batch') },
  blocking: { binary: serverBinary, flags: audited('blocking', 'blocking') },
  etcd: { binary: oracle('etcd'), flags: [] },
};

async function cpuOfPuts(cluster: EtcdctlCluster): Promise<number> {
  const load = await startLoad(cluster, 'mixed', CLIENTS, PUTS, PUT);
  const before = snapshot(cluster);
  await load.work();
  const { cpuUs } = used(before, snapshot(cluster));
  await load.end();
  return cpuUs / PUTS;
}

const clusters = new Map<string, EtcdctlCluster>();
const figures = new Map<string, number[]>();
try {
  for (const [name, server] of Object.entries(SERVERS)) {
    const options = { ...server, members: 1, tls: false, directory: join(directory, name) };
    clusters.set(name, await EtcdctlCluster.start(options));
    figures.set(name, []);
  }
  // The first round is a warm-up.
  for (let round = 0; round <= Number(values.rounds); round++) {
    for (const [name, cluster] of clusters) {
      const cpuUs = await cpuOfPuts(cluster);
      if (round > 0) figures.get(name)?.push(cpuUs);
    }
  }
} finally {
  for (const cluster of clusters.values()) await cluster.stop();
  removeScratchDirectories();
}

const [without = [], etcd = []] = [figures.get('no log'), figures.get('etcd')];
console.log('µs of CPU a put       median   more than without   of etcd');
for (const [name, each] of figures) {
  const more = median(each.map((one, round) => one - (without[round] ?? NaN)));
  const ratio = median(each.map((one, round) => one / (etcd[round] ?? NaN)));
  const cells = [median(each).toFixed(1), more.toFixed(1), ratio.toFixed(2)];
  console.log(`${name.padEnd(22)}${cells[0]?.padEnd(9)}${cells[1]?.padEnd(20)}${cells[2]}`);
}
