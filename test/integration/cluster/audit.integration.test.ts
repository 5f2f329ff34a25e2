// The audit log of a real member: it has every acknowledged request after kill -9, and records
// rejections.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { textFromUtf8, utf8FromText } from '../../../node/src/foundation/base/index.ts';
import { PermissionType } from '../../../node/src/foundation/wire/gen/auth.ts';
import {
  AuthService,
  ClusterService,
  KVService,
  LeaseService,
} from '../../../node/src/foundation/wire/gen/rpc.ts';
import { Caller } from '../../support/caller.ts';
import { startCluster } from '../../support/cluster.ts';
import { runBinnacle } from '../../support/run-binnacle.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';

const WRITERS = 20;
const WRITES = 1_000;

let dir: string;
let log: string;
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'binnacle-audit-'));
  log = join(dir, 'audit.log');
});
afterEach(() => rmSync(dir, { recursive: true, force: true }));

interface AuditRecord {
  readonly event?: string;
  readonly verb?: string;
  readonly user?: string;
  readonly stage?: string;
  readonly code?: string;
  readonly keys?: readonly { readonly key: string }[];
}

const records = (): AuditRecord[] =>
  readFileSync(log, 'utf8')
    .split('\n')
    .filter((line) => line.endsWith('}'))
    .map((line) => JSON.parse(line) as AuditRecord);

const keysOf = (some: readonly AuditRecord[]): Set<string> =>
  new Set(some.flatMap(({ keys = [] }) => keys.map(({ key }) => key)));

test('kill -9 under load loses no record in blocking mode', { timeout: 120_000 }, async () => {
  const flags = ['--audit-log-path', log, '--audit-log-mode', 'blocking'];
  const cluster = await startCluster({ flags });
  try {
    const member = cluster.member(0);
    const caller = new Caller(member.clientUrl);
    const acknowledged: string[] = [];
    const write = async (writer: number): Promise<void> => {
      for (let i = 0; member.isRunning; i++) {
        const key = `${writer}/${i}`;
        await caller.unary(KVService.put, { key: utf8FromText(key) });
        acknowledged.push(key);
      }
    };
    const writers = Array.from({ length: WRITERS }, (_, i) => write(i).catch(() => {}));
    await eventually('writes', () => acknowledged.length > WRITES);
    await member.kill();
    await Promise.all(writers);
    caller.close();

    const all = records();
    const responded = keysOf(all.filter(({ code }) => code === 'OK'));
    expect(acknowledged.filter((key) => !responded.has(key))).toEqual([]);

    // Writes that were applied but never acknowledged are recorded too.
    member.start();
    await cluster.untilHealthy();
    const reader = new Caller(member.clientUrl);
    const everything = { key: new Uint8Array(1), rangeEnd: new Uint8Array(1), keysOnly: true };
    const { kvs } = await reader.unary(KVService.range, everything);
    reader.close();
    const asked = keysOf(all.filter(({ stage }) => stage === 'asked'));
    const stored = kvs.map(({ key }) => textFromUtf8(key) ?? '');
    expect(stored.length).toBeGreaterThan(WRITES);
    expect(stored.filter((key) => !asked.has(key))).toEqual([]);
  } finally {
    await cluster.stop();
  }
  const verified = await runBinnacle(['audit', 'verify', log]);
  expect(verified).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('Nothing is missing'),
  });
});

test('logins and rejections are recorded, and a changed policy is reloaded', async () => {
  const policyFile = join(dir, 'policy.yaml');
  writeFileSync(policyFile, 'rules: [{ level: metadata }]');
  const flags = ['--audit-log-path', log, '--audit-policy-file', policyFile];
  const cluster = await startCluster({ flags });
  try {
    const caller = new Caller(cluster.member(0).clientUrl);
    const login = async (name: string, password: string): Promise<{ token: string }> => {
      const { token } = await caller.unary(AuthService.authenticate, { name, password });
      return { token };
    };
    const failed = (call: Promise<unknown>) =>
      call.then(
        () => false,
        () => true,
      );
    for (const name of ['root', 'bob'])
      await caller.unary(AuthService.userAdd, { name, password: `secret-of-${name}` });
    await caller.unary(AuthService.roleAdd, { name: 'root' });
    await caller.unary(AuthService.roleAdd, { name: 'reader' });
    const perm = {
      permType: PermissionType.READ,
      key: utf8FromText('a'),
      rangeEnd: new Uint8Array(0),
    };
    await caller.unary(AuthService.roleGrantPermission, { name: 'reader', perm });
    await caller.unary(AuthService.userGrantRole, { user: 'root', role: 'root' });
    await caller.unary(AuthService.userGrantRole, { user: 'bob', role: 'reader' });
    await caller.unary(AuthService.authEnable);
    expect(await failed(login('bob', 'secret-guess'))).toBe(true);
    const bob = await login('bob', 'secret-of-bob');
    const write = { key: utf8FromText('a'), value: utf8FromText('the-value') };
    expect(await failed(caller.unary(KVService.put, write, 5_000, bob))).toBe(true);

    await eventually('the records', () => records().some(({ verb }) => verb === 'put'));
    const found = records();
    expect(found).toContainEqual(
      expect.objectContaining({ verb: 'authenticate', code: 'InvalidArgument' }),
    );
    expect(found).toContainEqual(
      expect.objectContaining({ verb: 'put', user: 'bob', code: 'PermissionDenied' }),
    );
    const text = readFileSync(log, 'utf8');
    for (const secret of ['secret-', 'the-value', bob.token]) expect(text).not.toContain(secret);

    writeFileSync(policyFile, 'rules: [{ level: request }]');
    await eventually('the new policy', async () => {
      await failed(caller.unary(KVService.put, write, 5_000, bob));
      return readFileSync(log, 'utf8').includes('the-value');
    });
    caller.close();
  } finally {
    await cluster.stop();
  }
});

test('keys deleted with a lease are recorded, and so are automatic membership changes', async () => {
  const cluster = await startCluster({ flags: ['--audit-log-path', log] });
  try {
    const caller = new Caller(cluster.member(0).clientUrl);
    const { id: lease } = await caller.unary(LeaseService.leaseGrant, { ttl: 1 });
    await caller.unary(KVService.put, { key: utf8FromText('/locks/a'), lease });
    const peerUrls = ['http://127.0.0.1:1'];
    await caller.unary(ClusterService.memberAdd, { peerUrls, isLearner: true });
    caller.close();
    await eventually('the end of the lease', () =>
      records().some(({ event }) => event === 'lease-end'),
    );
    expect(records().filter(({ event }) => event !== undefined)).toMatchObject([
      { event: 'start' },
      { event: 'member-add', peerUrls, isLearner: true, code: 'OK' },
      { event: 'lease-end', reason: 'expired', keyCount: 1, keys: [{ key: '/locks/a' }] },
    ]);
  } finally {
    await cluster.stop();
  }
});

test('a blocking log that cannot be reopened fails requests and readiness, until it can', async () => {
  const directory = join(dir, 'logs');
  const flags = ['--audit-log-path', join(directory, 'audit.log'), '--audit-log-mode', 'blocking'];
  const cluster = await startCluster({ flags });
  try {
    const { clientUrl } = cluster.member(0);
    const readyz = async (): Promise<string> => (await fetch(`${clientUrl}/readyz`)).text();
    const caller = new Caller(clientUrl);
    const put = () => caller.unary(KVService.put, { key: utf8FromText('/a\x1b\x9b\u202e\x7f/b') });
    await eventually('a file in place of the directory', () => {
      rmSync(directory, { recursive: true, maxRetries: 3 });
      try {
        writeFileSync(directory, '');
        return true;
      } catch {
        return false; // the member has recreated the directory
      }
    });
    await expect(put()).rejects.toThrow('audit log');
    expect(await readyz()).toContain('[-]audit_log failed');
    const doctor = await runBinnacle(['doctor', '--endpoints', clientUrl]);
    expect(doctor.stdout).toContain('the audit log cannot be written');
    expect(doctor.stdout).not.toMatch(/restore|recover/);

    rmSync(directory);
    await eventually('readiness', async () => (await readyz()) === 'ok\n');
    await put();
    caller.close();
    const printed = await runBinnacle(['audit', 'print', directory]);
    expect(printed.stdout).toContain(String.raw`/a\u001b\u009b\u202e\u007f/b`);
    const metrics = await (await fetch(`${clientUrl}/metrics`)).text();
    expect(metrics).toContain(String.raw`prefix="/a\\u001b\\u009b\\u202e\\u007f/"`);
  } finally {
    await cluster.stop();
  }
});

test('the restart of an in-place restore loses no record', { timeout: 120_000 }, async () => {
  const cluster = await startCluster({ flags: ['--audit-log-path', log] });
  try {
    const endpoints = ['--endpoints', cluster.member(0).clientUrl];
    const backups = join(dir, 'backups');
    const backup = ['backup', 'run', backups, '--status-file', join(dir, 'status.json')];
    expect((await runBinnacle([...backup, ...endpoints])).code).toBe(0);
    const restore = ['restore', '--from', backups, '--in-place', '--yes', 'binnacle'];
    expect((await runBinnacle([...restore, ...endpoints])).code).toBe(0);

    const events = () => records().flatMap(({ event }) => event ?? []);
    await eventually('the second start', () => events().lastIndexOf('start') > 0);
    expect(events().filter((one) => /^(start|stop)$/.test(one))).toEqual([
      'start',
      'stop',
      'start',
    ]);
    expect(readFileSync(log, 'utf8')).toMatch(/"asked":"POST \/binnacle\/restore\/\d+\/commit"/);
  } finally {
    await cluster.stop();
  }
});
