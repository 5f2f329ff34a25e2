/**
 * npm run bench:open [-- --scale 0.1]
 *
 * The time from a snapshot of 2 GB to the first read: `binnacle backup open`, compared with
 * `etcdutl snapshot restore` and a start of etcd.
 */
import assert from 'node:assert/strict';
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { parseArgs } from 'node:util';
import { sizeText } from '../../../node/src/foundation/base/index.ts';
import { unusedPorts } from '../../../node/src/foundation/platform/unused-ports.ts';
import {
  oracle,
  removeScratchDirectories,
  scratchDirectory,
  serverBinary,
} from '../../support/paths.ts';
import { buildGenerators, LONG_TIMEOUT_MS } from '../lib/generator.ts';
import { median } from '../lib/statistics.ts';
import { asText } from '../lib/table.ts';
import { command, LargeDatabase } from './database.ts';

const ROUNDS = 3;
const DATABASES = [new LargeDatabase(160_000, 10_000), new LargeDatabase(1_400_000, 1_000)];
const READ = 'get "" --from-key --limit=1';

interface Opened {
  readonly server: ChildProcess;
  /** The shell command that points etcdctl at it. */
  readonly exports: string;
}

async function withBinnacle(snapshot: string): Promise<Opened> {
  const server = spawn(serverBinary, ['backup', 'open', snapshot], {
    stdio: ['pipe', 'pipe', 'ignore'],
  });
  for await (const exports of createInterface(server.stdout)) return { server, exports };
  assert.fail(`binnacle backup open ${snapshot} has failed`);
}

async function withEtcd(snapshot: string, dataDir: string): Promise<Opened> {
  await command(oracle('etcdutl'), 'snapshot', 'restore', snapshot, `--data-dir=${dataDir}`);
  const [client, peer] = (await unusedPorts(2)).map((port) => `http://127.0.0.1:${port}`);
  const server = spawn(oracle('etcd'), [
    `--data-dir=${dataDir}`,
    `--listen-client-urls=${client}`,
    `--advertise-client-urls=${client}`,
    `--listen-peer-urls=${peer}`,
    `--quota-backend-bytes=${2 ** 33}`,
  ]);
  for await (const line of createInterface(server.stderr)) {
    if (!line.includes('serving client traffic')) continue;
    server.stderr.resume();
    return { server, exports: `export ETCDCTL_ENDPOINTS=${client}` };
  }
  assert.fail(`etcd has not started from ${snapshot}`);
}

async function secondsToFirstRead(open: typeof withEtcd, snapshot: string): Promise<number> {
  const dataDir = `${snapshot}.etcd`;
  await command('sync', '--file-system', snapshot);
  const startedMs = performance.now();
  const { server, exports } = await open(snapshot, dataDir);
  try {
    await command('sh', '-c', `${exports}; "$0" ${READ}`, oracle('etcdctl'));
    return (performance.now() - startedMs) / 1000;
  } finally {
    server.kill();
    await once(server, 'exit');
    rmSync(dataDir, { recursive: true, force: true });
  }
}

async function saveSnapshot(database: LargeDatabase, scale: number): Promise<string> {
  const snapshot = join(scratchDirectory('bench-open'), 'snapshot.db');
  const cluster = await database.open(oracle('etcd'), scale);
  try {
    const flags = [`--endpoints=${cluster.endpoints.join()}`, '--command-timeout=1h'];
    await command(oracle('etcdctl'), ...flags, 'snapshot', 'save', snapshot);
  } finally {
    await cluster.members[0]?.stop('SIGTERM', LONG_TIMEOUT_MS);
  }
  return snapshot;
}

async function measure(database: LargeDatabase, scale: number): Promise<string[]> {
  try {
    const snapshot = await saveSnapshot(database, scale);
    const rounds: { etcd: number; binnacle: number }[] = [];
    while (rounds.length < ROUNDS)
      rounds.push({
        etcd: await secondsToFirstRead(withEtcd, snapshot),
        binnacle: await secondsToFirstRead(withBinnacle, snapshot),
      });
    return [
      `${sizeText(statSync(snapshot).size)}, values of ${database.valueBytes / 1000} kB`,
      `${median(rounds.map(({ etcd }) => etcd)).toFixed(1)} s`,
      `${median(rounds.map(({ binnacle }) => binnacle)).toFixed(1)} s`,
      median(rounds.map(({ etcd, binnacle }) => binnacle / etcd)).toFixed(2),
    ];
  } finally {
    removeScratchDirectories();
  }
}

const { values } = parseArgs({ options: { scale: { type: 'string', default: '1' } } });
await buildGenerators();
const rows = [['snapshot', 'etcd', 'Binnacle', 'ratio']];
for (const database of DATABASES) rows.push(await measure(database, Number(values.scale)));
console.log(asText(rows));
