/**
 * npm run bench:usage [-- ROUNDS]
 *
 * Measures the cost of usage accounting by prefix and client. Two members in this process, one with
 * accounting enabled, get the same load alternately. The last column is the cost of the accounting
 * alone.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { SILENT_LOGGER } from '../../../node/src/foundation/base/index.ts';
import { buildConfig } from '../../../node/src/store/server-flags/index.ts';
import { startMember, type RunningMember } from '../../../node/src/store/server/index.ts';
import { oracle } from '../../support/paths.ts';
import { run } from '../../support/process.ts';
import { median } from '../lib/statistics.ts';
import { freePort } from '../../../node/src/foundation/platform/testing/ports.ts';
import { ownCostNs, type Load } from './own-cost.ts';

const OPERATIONS = 10_000;
/** Deferred work counts toward its request. */
const SETTLE_MS = 600;
const LOADS: Readonly<Record<Load, readonly string[]>> = {
  put: ['put', '--key-size', '32', '--key-space-size', '10000', '--val-size', '256'],
  range: ['range', '/registry/pods/default/web'],
};

interface Server {
  readonly member: RunningMember;
  readonly endpoint: string;
}

const rounds = Number(process.argv[2] ?? 15);
const directory = mkdtempSync(join(tmpdir(), 'usage-'));

async function start(name: string, depth: number): Promise<Server> {
  const [client, peer] = [await freePort(), await freePort()].map(
    (port) => `http://127.0.0.1:${port}`,
  ) as [string, string]; // as many as there are ports
  const flags = {
    name,
    'data-dir': join(directory, name),
    'usage-depth': String(depth),
    'listen-client-urls': client,
    'advertise-client-urls': client,
    'listen-peer-urls': peer,
    'initial-advertise-peer-urls': peer,
    'initial-cluster': `${name}=${peer}`,
  };
  const config = buildConfig(new Map(Object.entries(flags)));
  const failed = (error: unknown): never => {
    throw error;
  };
  const end = { onFatal: failed, onRemoved: () => {} };
  const member = await startMember(config, SILENT_LOGGER, end);
  while (!member.isServing) await sleep(20);
  return { member, endpoint: client.slice('http://'.length) };
}

/** Microseconds of CPU for a request. */
async function cost({ endpoint }: Server, load: Load): Promise<number> {
  const before = process.cpuUsage();
  const target = ['--endpoints', endpoint, '--clients', '100', '--conns', '10'];
  const words = [...target, ...LOADS[load], '--total', String(OPERATIONS)];
  const { code, stderr } = await run(oracle('benchmark'), words, { timeoutMs: 120_000 });
  if (code !== 0) throw new Error(stderr);
  await sleep(SETTLE_MS);
  const { user, system } = process.cpuUsage(before);
  return (user + system) / OPERATIONS;
}

async function compare(off: Server, on: Server, load: Load): Promise<string[]> {
  for (const server of [off, on, off, on]) await cost(server, load);
  const ratios: number[] = [];
  const costs: number[] = [];
  for (let round = 0; round < rounds; round++) {
    const isOffFirst = round % 2 === 0;
    const first = await cost(isOffFirst ? off : on, load);
    const second = await cost(isOffFirst ? on : off, load);
    costs.push(isOffFirst ? first : second);
    ratios.push(isOffFirst ? second / first : first / second);
  }
  const own = ownCostNs(load) / 1000 / median(costs);
  return [load, median(costs).toFixed(1), median(ratios).toFixed(3), `${(own * 100).toFixed(2)} %`];
}

const servers = [await start('off', 0), await start('on', 2)] as const;
try {
  console.log('request  µs of CPU without  ratio with counting  of that, counting itself');
  for (const load of ['put', 'range'] as const) {
    const [name = '', ...cells] = await compare(...servers, load);
    console.log(name.padEnd(7), ...cells.map((cell, i) => cell.padStart([19, 20, 25][i]!)));
  }
} finally {
  await Promise.all(servers.map(({ member }) => member.stop(false)));
  rmSync(directory, { recursive: true, force: true });
}
process.exit();
