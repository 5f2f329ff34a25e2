// `binnacle backup import` against a real member with TLS, on the output of the real etcdctl.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdir, mkdtemp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { BINARY } from '../../support/binary.ts';
import { startCluster, type TestCluster } from '../../support/cluster.ts';
import { oracle } from '../../support/oracle.ts';
import { APP, enableAuth } from '../../support/prefix-user.ts';
import { run, type RunOptions } from '../../support/process.ts';

const YES = '--yes=binnacle';
/** A double would round it. */
const LEASE = 7587900056291535875n;
const etcdctl = oracle('etcdctl');
if (etcdctl === undefined) console.warn('skipped: etcdctl has not been built');

let cluster: TestCluster;
let client: Client;
let connection: string[];

beforeAll(async () => {
  cluster = await startCluster({ tls: true, flags: ['--unsafe-no-fsync'] });
  const tls = cluster.clientTls!;
  client = new Client({ endpoints: cluster.endpoints, tls });
  connection = [
    `--endpoints=${cluster.endpoints.join()}`,
    `--cacert=${tls.caFile}`,
    `--cert=${tls.certFile}`,
    `--key=${tls.keyFile}`,
  ];
}, 120_000);
afterAll(async () => {
  client.close();
  await cluster.stop();
});
const clear = () => client.delete('k/', { prefix: true });
beforeEach(async () => void (await clear()));

const stored = async () =>
  (await client.range('k/', { prefix: true })).kvs.map(({ key, value, lease }) => ({
    key,
    value,
    lease,
  }));
const valueOf = async (key: string) => (await client.get(key))?.text();

const backup = (args: readonly string[], options?: RunOptions) =>
  run(BINARY, ['backup', ...args, ...connection], { cwd: cluster.directory, ...options });
const importText = (input: string, ...flags: string[]) =>
  backup(['import', '-', ...flags], { input });

const linesOf = (items: readonly object[]): string =>
  items.map((item) => `${JSON.stringify(item)}\n`).join('');
const numbered = (length: number): string =>
  linesOf(Array.from({ length }, (_, i) => ({ key: `k/${i}`, value: 'v' })));

async function fileWith(content: string | Buffer): Promise<string> {
  const path = join(await mkdtemp(join(cluster.directory, 'import-')), 'keys.json');
  await writeFile(path, content);
  return path;
}

async function putKeys(): Promise<void> {
  await client.leases.grant(600, { id: LEASE });
  onTestFinished(async () => void (await client.leases.revoke(LEASE)));
  await client.put('k/empty', '');
  await client.put('k/lock', 'held', { lease: LEASE });
  await client.put('k/text', 'Müller\r\n😀');
  await client.put(Buffer.from('k/\xff\0', 'latin1'), Uint8Array.of(0xfe, 0, 0x0a));
}

test('an export is imported from a pipe, which leaves no copy', async () => {
  await putKeys();
  const before = await stored();
  const { stdout: input } = await backup(['export', '--prefix=k/']);
  await clear();
  const TMPDIR = await mkdtemp(join(cluster.directory, 'tmp-'));
  const { code, stdout } = await backup(['import', '-', YES, '-w', 'json'], {
    input,
    env: { TMPDIR },
  });
  expect(code).toBe(0);
  expect(JSON.parse(stdout)).toMatchObject({ read: 4, added: 4, leased: 1 });
  expect(await stored()).toEqual(before);
  expect((await readdir(TMPDIR)).filter((name) => name.includes('import'))).toEqual([]);
});

describe.skipIf(etcdctl === undefined)('the output of etcdctl', () => {
  const get = async (...flags: string[]): Promise<string> =>
    (await run(etcdctl!, [...connection, 'get', 'k/', '--prefix', '-w', 'json', ...flags])).stdout;

  test.for<[string, string[], (json: string) => string | Buffer]>([
    ['whole', [], (json) => json],
    ['with --hex', ['--hex'], (json) => json],
    ['one key per line', [], (json) => json.match(/\{"key".*?\}/g)!.join('\n')],
    ['from PowerShell', [], (json) => Buffer.from(`\ufeff${json.trimEnd()}\r\n`, 'utf16le')],
  ])('is imported %s', async ([, flags, save]) => {
    await putKeys();
    const before = await stored();
    const file = await fileWith(save(await get(...flags)));
    await clear();
    expect(await backup(['import', file, YES])).toMatchObject({ code: 0 });
    expect(await stored()).toEqual(before);
  });

  test.for(['--keys-only', '--limit=2'])('is rejected with %s', async (flag) => {
    await putKeys();
    const input = await get(flag);
    await client.delete('k/empty');
    const before = await stored();
    const { code, stderr } = await importText(input, YES, '--on-conflict=overwrite');
    expect(stderr).toContain(`without ${flag.split('=')[0]}`);
    expect(code).toBe(3);
    expect(await stored()).toEqual(before);
  });
});

test.for<[string[], number, string]>([
  [['--plan'], 0, '1 new, 0 replaced, 0 unchanged'],
  [[], 128, 'confirm with --yes=binnacle'],
  [['--yes=other'], 128, 'does not match the cluster name'],
])('nothing is written with the flags %j', async ([flags, status, message]) => {
  const { code, stdout, stderr } = await importText(numbered(1), ...flags);
  expect(stdout + stderr).toContain(message);
  expect(code).toBe(status);
  expect(await stored()).toEqual([]);
});

test('a bad last line is found before the first write', async () => {
  const { code, stderr } = await importText(`${numbered(250)}{"key":"k/z"}`, YES);
  expect(stderr).toContain('Line 251 of the file has no "value"');
  expect(code).toBe(3);
  expect(await stored()).toEqual([]);
});

test('a key with another value needs --on-conflict', async () => {
  await client.put('k/300', 'mine');
  const undecided = await importText(numbered(301), YES);
  expect(undecided.stdout).toMatch(/CONFLICT +differs +k\/300/);
  expect(undecided.code).toBe(128);
  expect(await stored()).toHaveLength(1);

  const kept = await importText(numbered(301), YES, '--on-conflict=keep');
  expect(kept.stdout).toContain('Imported 300 keys: 300 new, 0 replaced, 1 unchanged');
  expect(await valueOf('k/300')).toBe('mine');

  const overwrite = [YES, '--on-conflict=overwrite'];
  const unsaved = await importText(numbered(301), ...overwrite, '--replaced-file=absent/file');
  expect(unsaved).toMatchObject({ code: 1, stderr: expect.stringContaining('cannot be saved') });
  expect(await valueOf('k/300')).toBe('mine');

  const { stderr } = await importText(numbered(301), ...overwrite);
  expect(await valueOf('k/300')).toBe('v');
  await backup(['import', /saved in (\S+);/.exec(stderr)![1]!, ...overwrite]);
  expect(await valueOf('k/300')).toBe('mine');
});

test('a key whose lease has expired is imported only on request', async () => {
  const input = linesOf([{ key: 'k/lock', value: 'held', lease: 'abc' }]);
  expect((await importText(input, YES)).stdout).toContain('1 key will be skipped');
  expect(await stored()).toEqual([]);
  await importText(input, YES, '--expired-leases=detach');
  expect(await stored()).toMatchObject([{ lease: 0n }]);
});

/** Starts an import that is long enough to act on, and returns once it has written a key. */
async function startImport(file: string) {
  const child = spawn(
    BINARY,
    ['backup', 'import', file, YES, '--on-conflict=overwrite', ...connection],
    { cwd: cluster.directory },
  );
  onTestFinished(() => void child.kill('SIGKILL'));
  const outcome = Promise.all([once(child, 'exit'), text(child.stdout), text(child.stderr)]).then(
    ([[code], stdout, stderr]) => ({ code: code as number, stdout, stderr }),
  );
  await expect.poll(() => valueOf('k/0'), { timeout: 60_000, interval: 5 }).toBe('v');
  return { child, outcome };
}
const MANY = 20_000;
const SLOW = { timeout: 120_000 };

test('an interrupted import reports its keys, and can be run again', SLOW, async () => {
  const file = await fileWith(numbered(MANY));
  const { child, outcome } = await startImport(file);
  child.kill('SIGINT');
  const { code, stderr } = await outcome;
  const { length } = await stored();
  expect(stderr).toContain(`stopped after writing ${length} keys`);
  expect(code).toBe(130);

  const { stdout } = await backup(['import', file, YES]);
  expect(stdout).toContain(`${MANY - length} new, 0 replaced, ${length} unchanged`);
  expect(await stored()).toHaveLength(MANY);
});

test('a key that another client writes after the plan is left unchanged', SLOW, async () => {
  const { outcome } = await startImport(await fileWith(numbered(MANY)));
  const last = `k/${MANY - 1}`;
  await client.put(last, 'mine');
  const { code, stdout } = await outcome;
  expect(stdout).toContain(`wrote after the plan:\n  ${last}\n`);
  expect(code).toBe(1);
  expect(await valueOf(last)).toBe('mine');
});

test('a file that changes after the plan stops the import', SLOW, async () => {
  const file = await fileWith(numbered(MANY));
  const { outcome } = await startImport(file);
  await writeFile(file, numbered(MANY).replaceAll('"v"', '"unchecked"'));
  expect((await outcome).stderr).toContain('has changed since it was opened');
  expect(await valueOf(`k/${MANY - 1}`)).toBeUndefined();
});

test('a user imports only a file whose keys are all permitted', SLOW, async () => {
  const guarded = await startCluster({ flags: ['--unsafe-no-fsync', '--bcrypt-cost=4'] });
  onTestFinished(() => guarded.stop());
  const { endpoints } = guarded;
  await enableAuth(endpoints, 'k/');
  const args = ['backup', 'import', '-', YES, `--endpoints=${endpoints.join()}`];
  const asApp = (input: string) =>
    run(BINARY, [...args, `--user=${APP.user}:${APP.password}`], { input });
  using app = new Client({ endpoints, ...APP });

  const denied = await asApp(numbered(150) + linesOf([{ key: 'other', value: 'v' }]));
  expect(denied.stderr).toContain('needs read and write permission');
  expect((await app.range('k/', { prefix: true })).count).toBe(0);
  expect(await asApp(numbered(150))).toMatchObject({ code: 0 });
  expect((await app.range('k/', { prefix: true })).count).toBe(150);
});
