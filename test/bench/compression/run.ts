/**
 * Compares the size, time and CPU time of a verified backup, plain and compressed. Linux only.
 *
 *     node/bin/node test/bench/compression/run.ts kubernetes|random|URL [ROUNDS]
 *
 * A URL measures a member that is already running. `kubernetes` needs KUBE_APISERVER or PATH.
 */
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Compression, Manifest } from '../../../node/src/operations/backup/index.ts';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { ApiServer } from '../../support/api-server.ts';
import { startCluster, type TestCluster } from '../../support/cluster.ts';
import { runBinnacle } from '../../support/run-binnacle.ts';
import { median } from '../lib/statistics.ts';
import { createApplications } from './objects.ts';

const APPLICATIONS = 1_500;
const RANDOM_VALUES = 40_000;
const VALUE_BYTES = 3_000;
const BATCH = 100;
const TICKS_PER_SECOND = 100;

async function fillWithObjects({ directory, endpoints }: TestCluster): Promise<void> {
  const flags = [`--etcd-servers=${endpoints[0]}`, '--disable-admission-plugins=ServiceAccount'];
  const binary = process.env['KUBE_APISERVER'] ?? 'kube-apiserver';
  await using server = await ApiServer.start(directory, flags, { binary });
  await server.untilServed('/api/v1/namespaces/kube-node-lease');
  await createApplications(server, APPLICATIONS);
}

async function fillWithRandomValues({ endpoints }: TestCluster): Promise<void> {
  using client = new Client({ endpoints });
  for (let first = 0; first < RANDOM_VALUES; first += BATCH) {
    const keys = Array.from({ length: BATCH }, (_, n) => `/random/${first + n}`);
    await Promise.all(keys.map((key) => client.put(key, randomBytes(VALUE_BYTES))));
  }
}

/** Of the children that have exited: the backup command and its temporary member. */
function childCpuSeconds(): number {
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ')[1]!.split(' ');
  return (Number(fields[13]) + Number(fields[14])) / TICKS_PER_SECOND;
}

async function backUp(endpoint: string, compression: Compression) {
  const directory = mkdtempSync(join(tmpdir(), 'binnacle-compression-'));
  const cpuBefore = childCpuSeconds();
  const startMs = performance.now();
  const { code, stdout, stderr } = await runBinnacle([
    'backup',
    'run',
    directory,
    `--endpoints=${endpoint}`,
    `--compression=${compression}`,
    `--status-file=${join(directory, 'status')}`,
    '--write-out=json',
  ]);
  const seconds = (performance.now() - startMs) / 1000;
  rmSync(directory, { recursive: true });
  if (code !== 0) throw new Error(`the backup failed: ${stderr}`);
  const [{ data }] = JSON.parse(stdout) as [Manifest];
  return { megabytes: data.bytes / 1e6, seconds, cpuSeconds: childCpuSeconds() - cpuBefore };
}

async function compare(endpoint: string, rounds: number): Promise<void> {
  const samples: Record<Compression, Awaited<ReturnType<typeof backUp>>[]> = { none: [], zstd: [] };
  await backUp(endpoint, 'none');
  for (let round = 0; round < rounds; round++) {
    const order: Compression[] = round % 2 === 0 ? ['none', 'zstd'] : ['zstd', 'none'];
    for (const one of order) samples[one].push(await backUp(endpoint, one));
  }
  for (const field of ['megabytes', 'seconds', 'cpuSeconds'] as const) {
    const none = samples.none.map((sample) => sample[field]);
    const zstd = samples.zstd.map((sample) => sample[field]);
    const ratios = zstd.map((value, round) => value / none[round]!);
    const range = `${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)}`;
    console.log(
      `${field}: none ${median(none).toFixed(2)}, zstd ${median(zstd).toFixed(2)}, median ratio ${median(ratios).toFixed(3)} (${range})`,
    );
  }
}

const [data = '', rounds = '9'] = process.argv.slice(2);
if (data.startsWith('http://')) await compare(data, Number(rounds));
else if (data === 'kubernetes' || data === 'random') {
  const cluster = await startCluster();
  try {
    await (data === 'kubernetes' ? fillWithObjects : fillWithRandomValues)(cluster);
    await compare(cluster.endpoints[0]!, Number(rounds));
  } finally {
    await cluster.stop();
  }
} else throw new Error('usage: run.ts kubernetes|random|URL [ROUNDS]');
