// Opens what each release stored, and compares it with what that release returned.
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { Client, optionsFromDirectory } from '../../../node/src/foundation/client/index.ts';
import { RealDisk } from '../../../node/src/foundation/platform/index.ts';
import { freePortRange } from '../../../node/src/foundation/platform/testing/ports.ts';
import { variants } from '../../../node/src/foundation/platform/testing/variants.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { dataPaths } from '../../../node/src/store/server-flags/index.ts';
import { interruptedJoin } from '../../../node/src/store/member-data/joined-file.ts';
import { startCluster } from '../../support/cluster.ts';
import { runBinnacle } from '../../support/run-binnacle.ts';
import { dump, restorable } from './content.ts';
import { COMMITS, ROOT, SINCE, siteOf, unpack, type Expected } from './fixture.ts';

const KEY = '--encryption-key-file=key';

// The tests run one at a time, and these belong to the current fixture.
let directory: string;
let expected: Expected;
const path = (...names: string[]): string => join(directory, ...names);

async function succeed(args: readonly string[], cwd = directory): Promise<string> {
  const { code, stdout, stderr } = await runBinnacle(args, {}, 100_000, undefined, cwd);
  expect(code, stdout + stderr).toBe(0);
  return stdout;
}

async function serve(name: string, flags: readonly string[] = [], login: object = ROOT) {
  const cluster = await startCluster({ flags, place: () => ({ dataDir: path(name) }) });
  const { endpoints } = cluster;
  const client = new Client({ endpoints, timeoutMs: 60_000, ...login });
  return {
    endpoints,
    dump: () => dump(client, endpoints[0]!),
    metrics: () => cluster.get(cluster.member(0), '/metrics'),
    log: () => fs.readFileSync(cluster.member(0).logFile, 'utf8'),
    [Symbol.asyncDispose]: () => (client.close(), cluster.stop()),
  };
}

async function expectRestored(source: readonly string[], lines: readonly string[]): Promise<void> {
  fs.rmSync(path('restored'), { recursive: true, force: true });
  await succeed(['restore', ...source, KEY, '--data-dir=restored']);
  await using member = await serve('restored');
  expect(restorable(await member.dump())).toEqual(restorable(lines));
}

async function opensMember(format: number): Promise<void> {
  const hasAudit = format >= SINCE.audit;
  if (hasAudit) expect(await succeed(['audit', 'print', 'audit'])).toBe(expected.audit);
  {
    const audit = hasAudit ? [`--audit-log-path=${path('audit/audit.log')}`] : [];
    await using member = await serve('member', ['--data-check', ...audit]);
    expect(await member.dump()).toEqual(expected.member);
    using alice = new Client({ endpoints: member.endpoints, user: 'alice', password: 'wonder' });
    await alice.put('jobs/1', 'mine');
    await expect(alice.get('late')).rejects.toThrow('permission denied');
    if (format >= SINCE.limits) await expect(alice.put('jobs/2', '')).rejects.toThrow('keys=1');
    expect(member.log()).not.toMatch(/"(warn|error)".*"msg":"[^"]*history/);
  }
  // The new records continue the chain of the old ones.
  if (hasAudit) await succeed(['audit', 'verify', 'audit']);
}

async function detectsDamage(): Promise<void> {
  const database = fs.readFileSync(path('member/member/snap/db'), 'latin1');
  fs.writeFileSync(path('damaged.db'), database.replaceAll('intact-', 'Intact-'), 'latin1');
  const { code, stdout, stderr } = await runBinnacle(['util', 'check', path('damaged.db')]);
  expect([code, stdout + stderr]).toEqual([1, expect.stringContaining('checksum')]);
}

async function startsLocalCluster(format: number): Promise<void> {
  const read = (name: string) => fs.readFileSync(path('local/.binnacle', name), 'utf8');
  const caKey = read('pki/ca.key');
  await using stack = new AsyncDisposableStack();
  stack.defer(async () => void (await succeed(['stop'], path('local'))));
  await succeed(['up', '--detach'], path('local'));
  expect(read('pki/ca.key')).toBe(caKey);
  const pki = (name: string) => path('local/.binnacle/pki', name);
  using root = new Client({
    endpoints: [`https://127.0.61.${format}:12379`],
    tls: { caFile: pki('ca.crt'), certFile: pki('client.crt'), keyFile: pki('client.key') },
  });
  expect((await root.get('/shop/1'))?.text()).toBe('stored');
  if (format < SINCE.clients) return;
  using shop = new Client(optionsFromDirectory(path('local/.binnacle/clients/shop')));
  await shop.put('/shop/2', 'allowed');
  await expect(shop.put('/shop/3', '')).rejects.toThrow('keys=2');
  await expect(shop.get('/other')).rejects.toThrow('permission denied');
}

async function followsArchive(): Promise<void> {
  const port = await freePortRange(2);
  const from = {
    destination: { kind: 'directory', path: '../archive' },
    encryption: { keyFile: '../key' },
  };
  const local = { clientPort: port, peerPort: port + 1 };
  const standby = { from, promote: 'forced' };
  fs.mkdirSync(path('standby'));
  const config = { members: 1, tls: { mode: 'plain' }, local, standby };
  fs.writeFileSync(path('standby/cluster.yaml'), JSON.stringify(config));
  await using stack = new AsyncDisposableStack();
  stack.defer(async () => void (await succeed(['stop'], path('standby'))));
  await succeed(['up', '--detach'], path('standby'));
  await expect
    .poll(() => fs.existsSync(path('standby/.binnacle/members/m1/member/lock')), {
      timeout: 60_000,
    })
    .toBe(true);
  using promoted = new Client({
    endpoints: [`http://127.0.0.1:${port}`],
    timeoutMs: 60_000,
    ...ROOT,
  });
  const lines = await dump(promoted, `http://127.0.0.1:${port}`);
  expect(restorable(lines)).toEqual(restorable(expected.archived!));
}

async function completesMove(format: number): Promise<void> {
  const file = path('west/cluster.yaml');
  const config = parse(fs.readFileSync(file, 'utf8'));
  config.standby.promote = 'planned';
  fs.writeFileSync(file, JSON.stringify(config));
  await using stack = new AsyncDisposableStack();
  for (const name of ['east', 'west']) {
    stack.defer(async () => void (await succeed(['stop'], path(name))));
    await succeed(['up', '--detach'], path(name));
  }
  const status = () => succeed(['status'], path('east'));
  await expect.poll(status, { timeout: 60_000 }).toContain('stepped down');
  const { endpoint } = siteOf(format, 'west');
  using promoted = new Client({ endpoints: [endpoint], timeoutMs: 60_000 });
  const lines = await eventually('the promotion', () => dump(promoted, endpoint), 60_000);
  expect(restorable(lines)).toEqual(restorable(expected.steppedDown!));
}

/** An upgrade can change only the image of an installed manifest. */
async function acceptsStaticPod(): Promise<void> {
  const pod = parse(fs.readFileSync(path('pods/binnacle-backup.yaml'), 'utf8'));
  const [{ command = [], args = [] }] = pod.spec.containers;
  const flags = [...command, ...args].filter((word: string) => word.startsWith('--'));
  expect(flags).not.toEqual([]);
  await succeed(['backup-agent', ...flags, '--help']);
}

describe.each(COMMITS.map((_, index) => index + 1))('format version %i', (format) => {
  beforeAll(async () => {
    directory = fs.mkdtempSync(join(tmpdir(), 'binnacle-format-'));
    expected = await unpack(format, directory);
  });
  afterAll(() => fs.rmSync(directory, { recursive: true }));

  // Before the next test writes to the database.
  if (format >= SINCE.checksums) test('the page checksums reveal a flipped bit', detectsDamage);

  test('a killed member has its data, logins, limits and audit log', () => opensMember(format));

  test('the backups are restored', async () => {
    expect(expected.backups.length).toBeGreaterThan(1);
    for (const name of variants(expected.backups))
      await expectRestored(['--from=backups', `--name=${name}`], expected.backedUp);
  });

  test('a local cluster starts with its CA, data and clients', () => startsLocalCluster(format));

  if (format >= SINCE.archive)
    test('the archive is restored', () =>
      expectRestored(['--from=archive', '--bump-revision=0'], expected.archived!));

  if (format >= SINCE.archive && variants(COMMITS.toReversed()).includes(COMMITS[format - 1]!))
    test('a standby follows the archive', followsArchive);

  if (format >= SINCE.standby)
    test('a standby takes over from a primary that has stepped down', () => completesMove(format));

  if (format >= SINCE.staticPods) test('the flags of the static pod work', acceptsStaticPod);

  if (format === SINCE.checkpoint)
    test('the index checkpoint is loaded', async () => {
      await using member = await serve('checkpointed', [], {});
      expect(await member.metrics()).toContain('binnacle_index_checkpoint_loads_total 1\n');
      expect(await member.dump()).toEqual(expected.checkpointed);
    });

  if (format >= SINCE.joined)
    test('an interrupted join has its member list', async () => {
      const paths = dataPaths({ dataDir: path('joining'), walDir: '' });
      const joined = await interruptedJoin(new RealDisk(), paths);
      expect(joined?.members.map(({ id }) => String(id)).sort()).toEqual(expected.joined);
    });
});
