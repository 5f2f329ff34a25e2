// In-place restore under write load: every acknowledged write is in the safety backup or in the
// restored cluster.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { BINARY } from '../../support/binary.ts';
import { startCluster, type TestCluster } from '../../support/cluster.ts';
import { runBinnacle } from '../../support/run-binnacle.ts';
import { sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';

const BILLION = 1_000_000_000;
const WRITERS = 24;
/** Longer than members keep writes suspended for a restore that has died. */
const PATIENCE_MS = 90_000;

const directory = mkdtempSync(join(tmpdir(), 'binnacle-writes-wait-'));
const destination = join(directory, 'backups');
let cluster: TestCluster;
let client: Client;

beforeAll(async () => {
  cluster = await startCluster({ members: 3, startTimeoutMs: PATIENCE_MS });
  client = new Client({ endpoints: cluster.endpoints });
  await client.put('before', 'v');
  await runBinnacle(
    ['backup', 'run', destination, ...given(), '--status-file', join(directory, 'status')],
    {},
    PATIENCE_MS,
  );
}, 3 * PATIENCE_MS);

afterAll(async () => {
  client?.close();
  await cluster?.stop();
  rmSync(directory, { recursive: true, force: true });
});

const given = (): string[] => [
  '--endpoints',
  cluster.endpoints.join(','),
  '--cluster-name',
  'shop',
];
const restore = (): string[] => [
  ...['restore', '--from', destination, '--in-place', '--yes=shop'],
  ...given(),
];

/** Clients that each write their own keys as fast as they can. */
class Load {
  /** Keys with the revision at which they were acknowledged. */
  readonly acknowledged = new Map<string, number>();
  readonly failures: string[] = [];
  longestMs = 0;
  private isOver = false;
  private readonly work: Promise<unknown>;

  constructor() {
    this.work = Promise.all(Array.from({ length: WRITERS }, (_, i) => this.write(i)));
  }

  async end(): Promise<void> {
    this.isOver = true;
    await this.work;
  }

  private async write(writer: number): Promise<void> {
    const own = new Client({ endpoints: [cluster.endpoints[writer % 3]!] });
    for (let i = 0; !this.isOver; i++) {
      const key = `load/${writer}/${i}`;
      const startedMs = performance.now();
      try {
        const { header } = await own.put(key, 'v', { timeoutMs: PATIENCE_MS });
        this.acknowledged.set(key, header.revision);
      } catch (error) {
        this.failures.push(String(error));
        await sleep(20);
      }
      this.longestMs = Math.max(this.longestMs, performance.now() - startedMs);
    }
    own.close();
  }
}

test(
  'no acknowledged write is lost between the safety backup and the switch',
  async () => {
    const load = new Load();
    await sleep(500);
    const outcome = await runBinnacle(restore(), {}, PATIENCE_MS);
    await sleep(500);
    await load.end();
    expect(outcome, outcome.stderr).toMatchObject({ code: 0 });

    const name = /the current state is saved in (\S+)/.exec(outcome.stderr)![1]!;
    const exported = await runBinnacle(
      ['backup', 'export', destination, '--name', name, '--prefix', 'load/'],
      {},
      PATIENCE_MS,
    );
    const saved = new Set(
      exported.stdout.split('\n').map((line) => /"key":"([^"]+)/.exec(line)?.[1]),
    );
    const { kvs } = await client.range('load/', { prefix: true });
    const present = new Set(kvs.map((kv) => kv.keyText()));
    const acknowledged = [...load.acknowledged];
    const before = acknowledged.filter(([, revision]) => revision < BILLION);
    const after = acknowledged.filter(([, revision]) => revision >= BILLION);
    console.log(
      `${before.length} writes before, ${after.length} after; ${load.failures.length} failed; the longest took ${Math.round(load.longestMs)} ms ${[...new Set(load.failures)].join('; ')}`,
    );
    expect(before.length).toBeGreaterThan(WRITERS);
    expect(after.length).toBeGreaterThan(WRITERS);
    expect(before.filter(([key]) => !saved.has(key))).toEqual([]);
    expect(after.filter(([key]) => !present.has(key))).toEqual([]);
  },
  3 * PATIENCE_MS,
);

test(
  'if the restore process dies, writes resume, none is rejected, and nothing is restored',
  async () => {
    await client.put('kept', 'v');
    const lease = await client.leases.grant(5);
    const renewing = setInterval(() => void client.leases.keepAliveOnce(lease.id), 1_000);
    await client.put('leased', 'v', { lease: lease.id });
    const load = new Load();
    const child = spawn(BINARY, restore(), { stdio: ['ignore', 'ignore', 'pipe'] });
    let said = '';
    for await (const piece of child.stderr as AsyncIterable<Buffer>) {
      said += piece.toString();
      if (/writes are paused[^]*copying/.test(said)) break;
    }
    child.kill('SIGKILL');
    if (child.exitCode === null && child.signalCode === null) await once(child, 'exit');
    const waitingSince = performance.now();
    const written = client.put('first', 'v', { timeoutMs: PATIENCE_MS }).then(() => 'the write');
    const read = client.get('kept').then((kv) => kv?.text());
    // The read does not wait for writes to resume.
    expect(await Promise.race([written, read])).toBe('v');
    await written;
    console.log(`writes went on after ${Math.round(performance.now() - waitingSince)} ms`);
    await sleep(500);
    await load.end();
    clearInterval(renewing);
    expect(load.failures).toEqual([]);
    expect(load.longestMs).toBeGreaterThan(3_000);
    expect((await client.get('kept'))!.text()).toBe('v');
    expect((await client.get('leased'))!.text()).toBe('v');
    expect(readdirSync(cluster.directory).filter((name) => name.includes('staged'))).toEqual([]);
  },
  3 * PATIENCE_MS,
);
