// Compares the client of this checkout with those of the last two releases, on every shape.
import { execFileSync } from 'node:child_process';
import { setMaxListeners } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { startDelayingProxy } from '../../support/delaying-proxy.ts';
import { repositoryDirectory } from '../../support/paths.ts';
import { SHAPES, type Shape } from '../../support/transaction-shapes.ts';

const CELL_MS = 3_000;
const WARM_UP_MS = 1_000;
const ROUND_TRIP_MS = 40;
/** Of the commits of the better release. */
const TARGET_RATIO = 0.8;

interface Load {
  readonly name: string;
  readonly clients: number;
  readonly callers: number;
}

const LOADS: readonly Load[] = [
  { name: '300 calls of one client', clients: 1, callers: 300 },
  { name: '30 clients', clients: 30, callers: 30 },
];

interface Version {
  readonly name: string;
  readonly Client: typeof Client;
}

interface Cell {
  readonly endpoint: string;
  readonly load: Load;
  readonly shape: Shape;
}

/** Oldest first. */
async function lastReleases(): Promise<Version[]> {
  const compat = join(repositoryDirectory, 'test/compat');
  const lines = readFileSync(join(compat, 'releases.txt'), 'utf8').split('\n').slice(0, 2);
  const versions: Version[] = [];
  for (const [commit = '', name = ''] of lines.toReversed().map((line) => line.split(' '))) {
    const directory = execFileSync(join(compat, 'install.sh'), [commit], { encoding: 'utf8' });
    const path = join(directory.trim(), 'node/src/client/index.ts');
    const released = (await import(path)) as Pick<Version, 'Client'>; // a released export
    versions.push({ name, Client: released.Client });
  }
  return versions;
}

let namespaces = 0;

/** Each caller starts its next transaction when the last one ends. */
async function commitsOf(version: Version, cell: Cell, durationMs: number): Promise<number> {
  const { endpoint, load, shape } = cell;
  const prefix = `${namespaces++}/`;
  const clients = Array.from(
    { length: load.clients },
    () => new version.Client({ endpoints: [endpoint], timeoutMs: 60_000 }),
  );
  await Promise.all(clients.map((client) => client.get('connect')));
  const ended = new AbortController();
  const { signal } = ended;
  setMaxListeners(0, signal);
  let commits = 0;
  const callers = Array.from({ length: load.callers }, async (_, caller) => {
    const client = clients[caller % clients.length]!.namespace(prefix);
    try {
      for (; ; commits++) await client.transaction((tx) => shape(tx, caller), { signal });
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  });
  await Promise.race([sleep(durationMs), ...callers]);
  const inTime = commits;
  ended.abort();
  await Promise.all(callers);
  for (const client of clients) client.close();
  return inTime;
}

/** Prints a Markdown table of commits per second. */
export async function compareWithReleases(endpoint: string, only: RegExp): Promise<void> {
  const versions = [...(await lastReleases()), { name: 'now', Client }];
  using proxy = await startDelayingProxy(endpoint, ROUND_TRIP_MS);
  const networks = { loopback: endpoint, [`${ROUND_TRIP_MS} ms`]: proxy.url };
  for (const version of versions) {
    const cell = { endpoint, load: LOADS[0]!, shape: SHAPES['disjoint keys'] };
    await commitsOf(version, cell, WARM_UP_MS);
  }

  const print = (...columns: unknown[]) => console.log(`| ${columns.join(' | ')} |`);
  print('Shape', 'Load', 'Network', ...versions.map(({ name }) => name), 'Ratio to the better');
  print('---', '---', '---', ...versions.map(() => '--:'), '--:');
  for (const [name, shape] of Object.entries(SHAPES))
    for (const load of LOADS)
      for (const [network, url] of Object.entries(networks)) {
        if (!only.test(`${name}, ${load.name}, ${network}`)) continue;
        const commits: number[] = [];
        for (const version of versions)
          commits.push(await commitsOf(version, { endpoint: url, load, shape }, CELL_MS));
        const ratio = commits.at(-1)! / Math.max(...commits.slice(0, -1));
        const rates = commits.map((count) => Math.round((1000 * count) / CELL_MS));
        const verdict = `${ratio.toFixed(2)}${ratio < TARGET_RATIO ? ' (miss)' : ''}`;
        print(name, load.name, network, ...rates, verdict);
      }
}
