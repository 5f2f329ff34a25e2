// Backups to a real S3 server: multipart uploads, broken connections, wrong settings and tampered
// data.
import { createHash, randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { withoutChecksums } from '../../../node/src/store/storage/backend/testing/raw-file.ts';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { startCluster, type TestCluster } from '../../support/cluster.ts';
import { runBinnacle, type Outcome } from '../../support/run-binnacle.ts';
import { startCuttingProxy, type CuttingProxy } from '../../support/cutting-proxy.ts';
import { BUCKET, CREDENTIALS, startVersitygw, versitygw, type S3Server } from './versitygw.ts';

const VALUE_BYTES = 256 * 1024;
const KEYS = 50;
const MIB = 1 << 20;
const TIMEOUT_MS = 100_000;

interface Listed {
  readonly name: string;
  readonly data: { readonly object: string; readonly bytes: number };
  readonly verified: { readonly revision: number; readonly comparedWithSource: boolean } | null;
  readonly failed: { readonly reason: string } | null;
}

if (versitygw === undefined) {
  console.warn(`skipped: versitygw is not there (test/conformance/build-oracles.sh versitygw)`);
}

describe.skipIf(versitygw === undefined)('backups in S3', () => {
  const directory = mkdtempSync(join(tmpdir(), 'binnacle-s3-'));
  let cluster: TestCluster;
  let s3: S3Server;
  let proxy: CuttingProxy;

  beforeAll(async () => {
    [cluster, s3] = await Promise.all([startCluster(), startVersitygw(directory)]);
    proxy = await startCuttingProxy(s3.port);
    using client = new Client({ endpoints: cluster.endpoints });
    for (let i = 0; i < KEYS; i++) await client.put(`key-${i}`, randomBytes(VALUE_BYTES));
  });

  afterAll(async () => {
    await proxy.close();
    await s3.stop();
    await cluster.stop();
    rmSync(directory, { recursive: true, force: true });
  });

  /** Through the proxy, in parts of 5 MiB. */
  const urlOf = (prefix: string, more = ''): string =>
    `s3://${BUCKET}/${prefix}?endpoint=http://127.0.0.1:${proxy.port}&partSizeMiB=5${more}`;

  const backup = (
    args: readonly string[],
    environment: Readonly<Record<string, string>> = {},
    signal?: AbortSignal,
  ): Promise<Outcome> =>
    runBinnacle(
      ['backup', ...args, '--endpoints', cluster.endpoints.join(',')],
      { ...CREDENTIALS, ...environment },
      TIMEOUT_MS,
      signal,
    );

  const list = async (url: string): Promise<Listed[]> => {
    const { stdout } = await backup(['list', url, '-w', 'json']);
    return JSON.parse(stdout) as Listed[]; // the command's own output
  };

  test('a run saves in parts, encrypts, verifies and records', async () => {
    const key = join(directory, 'key');
    const status = join(directory, 'status.json');
    writeFileSync(key, randomBytes(32).toString('hex'));
    const url = urlOf('run');
    const outcome = await backup([
      ...['run', url, '--encryption-key-file', key, '--status-file', status],
    ]);
    expect(outcome).toMatchObject({ code: 0 });
    const [saved, ...others] = await list(url);
    expect(others).toEqual([]);
    expect(saved).toMatchObject({ failed: null, verified: { comparedWithSource: true } });
    expect(saved!.data.bytes).toBeGreaterThan(KEYS * VALUE_BYTES);
    expect(saved!.verified!.revision).toBe(KEYS + 1);
    const stored = readFileSync(join(s3.directory, 'run', saved!.data.object));
    expect(stored.subarray(0, 8).toString()).toBe('BNSEAL01');
    expect(stored.includes('key-1')).toBe(false);
    expect(JSON.parse(readFileSync(status, 'utf8'))).toMatchObject({
      lastError: '',
      lastVerified: { name: saved!.name, keys: KEYS },
    });
  });

  test('uploads and downloads resume after broken connections', async () => {
    const url = urlOf('cut');
    proxy.cutAfter('up', 7 * MIB);
    expect(await backup(['save', url])).toMatchObject({ code: 0 });
    expect(proxy.cuts).toBe(1);
    proxy.cutAfter('down', 3 * MIB);
    expect(await backup(['verify', url])).toMatchObject({ code: 0 });
    expect(proxy.cuts).toBe(2);
    expect(await list(url)).toMatchObject([{ failed: null, verified: { revision: KEYS + 1 } }]);
  });

  test('an upload that dies with its process leaves no usable backup', async () => {
    const url = urlOf('dies');
    const kill = new AbortController();
    const stalled = proxy.stallAfter('up', 7 * MIB);
    const outcome = backup(['save', url], {}, kill.signal);
    await stalled;
    kill.abort();
    expect((await outcome).code).toBeUndefined();
    proxy.reset();
    expect(await list(url)).toEqual([]);
    const none = await backup(['verify', url]);
    expect(none.stderr).toContain('no usable backup');
    expect((await backup(['prune', url])).stdout).toContain('0 backups are kept');
  });

  test('destination errors are explained', async () => {
    const url = urlOf('wrong');
    const errorOf = async (at: string, environment = {}): Promise<string> =>
      (await backup(['save', at], environment)).stderr;
    expect(await errorOf(url, { AWS_SECRET_ACCESS_KEY: 'wrong' })).toContain(
      'invalid credentials (SignatureDoesNotMatch): check AWS_ACCESS_KEY_ID',
    );
    expect(await errorOf(url, { AWS_ACCESS_KEY_ID: 'nobody' })).toContain('invalid credentials');
    expect(await errorOf(url.replace(BUCKET, 'none'))).toContain('the bucket does not exist');
    expect(await errorOf('s3://b/p?endpoint=http://127.0.0.1:1')).toContain(
      'the endpoint is unreachable (ECONNREFUSED)',
    );
  });

  test('a failed run is recorded and keeps the previous status', async () => {
    const status = join(directory, 'failed-status.json');
    writeFileSync(status, JSON.stringify({ lastVerifiedAt: '2026-01-01T00:00:00Z', backups: 3 }));
    const url = urlOf('wrong').replace(BUCKET, 'none');
    expect((await backup(['run', url, '--status-file', status])).code).toBe(1);
    expect(JSON.parse(readFileSync(status, 'utf8'))).toMatchObject({
      lastError: expect.stringContaining('the bucket does not exist'),
      lastVerifiedAt: '2026-01-01T00:00:00Z',
      backups: 3,
    });
  });

  test('a tampered object is detected and not restored', async () => {
    const url = urlOf('tampered');
    expect(await backup(['save', url])).toMatchObject({ code: 0 });
    const [saved] = await list(url);
    flip(join(s3.directory, 'tampered', saved!.data.object), 5 * MIB);
    const outcome = await backup(['verify', url]);
    expect(outcome.code).toBe(1);
    expect(outcome.stderr).toContain('failed verification');
    expect(await list(url)).toMatchObject([
      { verified: null, failed: { reason: expect.stringContaining('SHA-256') } },
    ]);
    const restored = await runBinnacle(
      ['restore', '--from', url, '--allow-unverified', '--data-dir', join(directory, 'never')],
      CREDENTIALS,
    );
    expect(restored.stderr).toContain('no usable backup');
  });

  test('a changed value is detected even if every checksum was updated to match', async () => {
    const destination = join(directory, 'forged');
    expect(await backup(['save', destination])).toMatchObject({ code: 0 });
    const names = readdirSync(destination);
    const data = join(
      destination,
      names.find((name) => name.endsWith('.snapshot'))!,
    );
    const manifestFile = join(
      destination,
      names.find((name) => name.endsWith('.json'))!,
    );
    const bytes = Buffer.from(withoutChecksums(readFileSync(data)));
    // Change the inside of a value, so that every page still looks valid. Free pages may contain
    // the value too.
    for (let at = bytes.indexOf('key-7'); at >= 0; at = bytes.indexOf('key-7', at + 1))
      bytes[at + 5_000]! ^= 1;
    const database = bytes.subarray(0, -32);
    createHash('sha256').update(database).digest().copy(bytes, database.length);
    writeFileSync(data, bytes);
    const sha256 = createHash('sha256').update(bytes).digest('hex');
    const manifest = JSON.parse(readFileSync(manifestFile, 'utf8')) as Listed; // as it was saved
    writeFileSync(
      manifestFile,
      JSON.stringify({
        ...manifest,
        data: { ...manifest.data, sha256 },
        snapshot: { bytes: bytes.length, sha256 },
      }),
    );
    const outcome = await backup(['verify', destination]);
    expect(outcome.code).toBe(1);
    expect(outcome.stderr).toContain(`at revision ${KEYS + 1} the hash is`);
  });
});

function flip(path: string, position: number): void {
  const bytes = readFileSync(path);
  bytes[position] = bytes[position]! ^ 1;
  writeFileSync(path, bytes);
}
