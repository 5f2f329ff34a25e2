// Rotation of a running member's log.
import { mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, expect, test } from 'vitest';
import { startCluster, type TestCluster } from '../../support/cluster.ts';
import { mountSmallDisk, unmount } from '../../support/small-disk.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';

const MEGABYTE = 1024 * 1024;
const LINE_BYTES = 40_000;

const directory = mkdtempSync(join(tmpdir(), 'binnacle-log-rotation-'));
const disk = join(directory, 'disk');
mkdirSync(disk);
const refusal = mountSmallDisk(disk, 3 * MEGABYTE);
const isMounted = refusal === undefined;
if (!isMounted) console.log(`skipped: a tmpfs cannot be mounted here: ${refusal}`);

afterAll(() => {
  if (isMounted) unmount(disk);
  rmSync(directory, { recursive: true, force: true });
});

const startWithLog = (file: string, rotation: object): Promise<TestCluster> =>
  startCluster({
    flags: [
      ...['--log-outputs', file, '--enable-log-rotation'],
      ...['--log-rotation-config-json', JSON.stringify(rotation)],
      ...['--host-whitelist', '127.0.0.1'],
    ],
  });

/**
 * Each request with an unknown host logs a long line that contains the number at the start of the
 * host.
 */
async function leaveLines(cluster: TestCluster, from: number, to: number): Promise<void> {
  for (let i = from; i < to; i++) {
    const headers = { host: `${i}.`.padEnd(LINE_BYTES, 'x') };
    const status = await new Promise((resolve, reject) => {
      request(new URL('/health', cluster.member(0).clientUrl), { headers }, (response) => {
        response.resume();
        resolve(response.statusCode);
      })
        .once('error', reject)
        .end();
    });
    expect(status).toBe(421);
  }
}

/**
 * Extracts the numbers from complete lines.
 * @throws SyntaxError for a torn line
 */
function numbersIn(text: string): number[] {
  return text
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as { host?: string })
    .flatMap(({ host }) => (host === undefined ? [] : [Number.parseInt(host, 10)]));
}

const upTo = (count: number): number[] => Array.from({ length: count }, (_, i) => i);

test('old files are named, compressed and removed as in etcd, and no line is lost', async () => {
  const logs = join(directory, 'logs');
  const cluster = await startWithLog(join(logs, 'm1.log'), { maxsize: 1, compress: true });
  try {
    await leaveLines(cluster, 0, 90);
    // During a slow fsync, the member writes lines in the background and rotates the file late.
    await expect.poll(() => numbersIn(readFileSync(join(logs, 'm1.log'), 'utf8'))).toContain(89);
    const names = await eventually('all old files to be compressed', () => {
      const found = readdirSync(logs).sort();
      return found.filter((name) => !name.endsWith('.gz')).length === 1 && found;
    });
    expect(names.pop()).toBe('m1.log');
    const texts = names.map((name) => {
      expect(name).toMatch(/^m1-\d{4}-\d\d-\d\dT\d\d-\d\d-\d\d\.\d{3}\.log\.gz$/);
      return gunzipSync(readFileSync(join(logs, name))).toString();
    });
    const smallestBytes = Math.min(...texts.map((text) => text.length));
    expect(smallestBytes).toBeGreaterThan(MEGABYTE - 2 * LINE_BYTES);
    expect(smallestBytes).toBeLessThanOrEqual(MEGABYTE);
    texts.push(readFileSync(join(logs, 'm1.log'), 'utf8'));
    expect(texts.flatMap(numbersIn)).toEqual(upTo(90));
  } finally {
    await cluster.stop();
  }
});

test.skipIf(!isMounted)(
  'a log on a full disk waits for space while the member keeps running',
  async () => {
    const log = join(disk, 'm1.log');
    const cluster = await startWithLog(log, { maxsize: 1 });
    const ballast = join(disk, 'ballast');
    try {
      writeFileSync(ballast, new Uint8Array(1.5 * MEGABYTE));
      await leaveLines(cluster, 0, 60);
      await cluster.untilHealthy();
      rmSync(ballast);
      await leaveLines(cluster, 60, 61);
      const old = readdirSync(disk).filter((name) => name !== 'm1.log');
      const texts = [...old.sort(), 'm1.log'].map((name) => readFileSync(join(disk, name), 'utf8'));
      expect(texts.length).toBe(3);
      expect(texts.flatMap(numbersIn)).toEqual(upTo(61));
    } finally {
      await cluster.stop();
    }
  },
);
