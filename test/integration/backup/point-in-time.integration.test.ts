// Point-in-time recovery with real members, authentication, a real S3 server and a rotated
// encryption key.
import { randomBytes } from 'node:crypto';
import { appendFileSync, existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { startCluster, type TestCluster } from '../../support/cluster.ts';
import { runBinnacle, type Outcome } from '../../support/run-binnacle.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { ArchiverProcess } from './archiver-process.ts';
import { BUCKET, CREDENTIALS, startVersitygw, versitygw, type S3Server } from './versitygw.ts';

const TIMEOUT_MS = 180_000;
const ROOT = { user: 'root', password: 'root-password' };

if (versitygw === undefined)
  console.warn(`skipped: versitygw is not built (test/conformance/build-oracles.sh versitygw)`);

describe.skipIf(versitygw === undefined)('point-in-time recovery', { timeout: TIMEOUT_MS }, () => {
  const directory = mkdtempSync(join(tmpdir(), 'binnacle-pitr-'));
  const keyFile = join(directory, 'keys');
  let cluster: TestCluster;
  let s3: S3Server;
  let client: Client;
  let url = '';
  let lease = 0n;
  let deletedRevision = 0;
  /** A time at which `app/` was still complete. */
  let before = '';

  const flags = (): string[] => [
    `--endpoints=${cluster.endpoints.join(',')}`,
    `--user=${ROOT.user}:${ROOT.password}`,
    `--encryption-key-file=${keyFile}`,
  ];
  const binnacle = (...args: string[]): Promise<Outcome> =>
    runBinnacle([...args, ...flags()], CREDENTIALS, TIMEOUT_MS);
  const restore = (...args: string[]) => binnacle('restore', '--from', url, ...args);

  async function succeeded(running: Promise<Outcome>): Promise<string> {
    const { code, stdout, stderr } = await running;
    expect(code, stdout + stderr).toBe(0);
    return stdout;
  }

  async function values(): Promise<Record<string, string>> {
    const { kvs } = await client.range('', { prefix: true });
    return Object.fromEntries(kvs.map((kv) => [kv.keyText(), kv.text()]));
  }

  /** Runs an archiver with a new key, and stops it once `work` is archived. */
  async function archive(work: () => Promise<unknown>): Promise<void> {
    appendFileSync(keyFile, `${randomBytes(32).toString('hex')}\n`);
    const args = [url, '--interval=100ms', '--skip-verify', ...flags()];
    using archiver = new ArchiverProcess(args, CREDENTIALS);
    // The status may still be that of the previous archiver.
    await archiver.logged(' timeline ');
    const archivedMs = async () => (await client.archive.status())?.archivedMs ?? 0;
    await eventually('a base backup', async () => (await archivedMs()) > 0, TIMEOUT_MS);
    const previousMs = await archivedMs();
    await work();
    await eventually('an upload', async () => (await archivedMs()) > previousMs, TIMEOUT_MS);
    expect(await archiver.stop(), archiver.output).toBe(0);
  }

  beforeAll(async () => {
    [cluster, s3] = await Promise.all([
      startCluster({ members: 3, flags: ['--bcrypt-cost=4'], startTimeoutMs: TIMEOUT_MS }),
      startVersitygw(directory),
    ]);
    url = `s3://${BUCKET}/shop?endpoint=http://127.0.0.1:${s3.port}`;
    using anonymous = new Client({ endpoints: cluster.endpoints });
    await anonymous.auth.addUser(ROOT.user, ROOT.password);
    await anonymous.auth.grantRole(ROOT.user, 'root');
    await anonymous.auth.enable();
    client = new Client({ endpoints: cluster.endpoints, ...ROOT });
    await archive(async () => {
      await client.auth.addUser('bob', 'bob-password');
      lease = (await client.leases.grant(3600)).id;
      await client.put('app/leased', 'v', { lease });
      await client.put('app/config', 'good');
    });
    await archive(async () => {
      deletedRevision = (await client.delete('app/', { prefix: true })).revision;
      await client.leases.revoke(lease);
      await client.auth.deleteUser('bob');
      await client.put('app/config', 'emergency');
      await client.put('elsewhere', 'later');
    });
  }, 3 * TIMEOUT_MS);

  afterAll(async () => {
    client?.close();
    await Promise.all([cluster?.stop(), s3?.stop()]);
    rmSync(directory, { recursive: true, force: true });
  });

  test('backup changes finds the deletion, and backup list the range and both keys', async () => {
    const json = await succeeded(binnacle('backup', 'changes', url, '--prefix=app/', '-w=json'));
    const changes = JSON.parse(json) as { action: string; time: string }[];
    const deletions = changes.filter(({ action }) => action === 'delete');
    expect(deletions).toMatchObject([
      { key: 'app/config', revision: deletedRevision, user: 'root' },
      { key: 'app/leased', revision: deletedRevision, user: 'root' },
    ]);
    before = new Date(Date.parse(deletions[0]!.time) - 1).toISOString();
    const list = await succeeded(binnacle('backup', 'list', url));
    expect(list).toMatch(/^0001-\w+ .* recoverable$/m);
    expect(list.match(/ needed\b.*$/gm)).toEqual([' needed', ' needed: encrypts new data']);
  });

  test('a time without a zone, or outside the archive, changes nothing', async () => {
    const dataDir = join(directory, 'new');
    const [zoneless, early] = await Promise.all([
      restore('--time', before.slice(0, -1), '--data-dir', dataDir),
      restore('--time=2020-01-01T00:00:00Z', '--data-dir', dataDir),
    ]);
    expect(zoneless.stderr).toContain('with a time zone');
    expect(early).toMatchObject({ code: 1, stderr: expect.stringContaining('before the first') });
    expect(existsSync(dataDir)).toBe(false);
  });

  test('a prefix comes back once conflicts are decided, and a watch sees ordinary events', async () => {
    const events: string[] = [];
    const { revision } = await client.range('elsewhere');
    client.watch(
      'app/',
      { prefix: true, startRevision: revision + 1 },
      {
        events: (response) => events.push(...response.events.map(({ kv }) => kv.keyText())),
      },
    );
    const args = ['--time', before, '--prefix=app/', '--yes=binnacle'];
    const undecided = await restore(...args);
    expect(undecided.code).toBe(1);
    expect(undecided.stdout).toMatch(/CONFLICT +modified +app\/config/);
    expect(await values()).toEqual({ 'app/config': 'emergency', elsewhere: 'later' });
    await succeeded(restore(...args, '--on-conflict=overwrite', '--expired-leases=regrant'));
    expect(await values()).toEqual({ 'app/config': 'good', 'app/leased': 'v', elsewhere: 'later' });
    await eventually('both events', () => events.length === 2);
    expect(events).toEqual(['app/leased', 'app/config']);
  });

  test('the whole cluster returns to a time, with its leases and, on request, its users', async () => {
    await client.leases.revoke(lease);
    const output = await succeeded(
      restore('--time', before, '--in-place', '--restore-auth', '--yes=binnacle'),
    );
    expect(output).toContain('bob, root; recreated: bob');
    client.close();
    client = new Client({ endpoints: cluster.endpoints, ...ROOT });
    expect(await values()).toEqual({ 'app/config': 'good', 'app/leased': 'v' });
    expect((await client.leases.timeToLive(lease)).grantedTtl).toBe(3600);
    expect(await client.auth.users()).toEqual(['bob', 'root']);
  });

  test('the restored cluster gets a second timeline, and a restore from the first jumps past it', async () => {
    using archiver = new ArchiverProcess([url, '--skip-verify', ...flags()], CREDENTIALS);
    const isArchived = async () => ((await client.archive.status())?.archivedMs ?? 0) > 0;
    await eventually('a base backup', isArchived, TIMEOUT_MS);
    const { revision } = await client.put('second', 'timeline');
    await archiver.stop();
    const [latest, first, verified] = await Promise.all([
      succeeded(restore('--data-dir', join(directory, 'latest'), '--bump-revision=0')),
      succeeded(restore('--time', before, '--data-dir', join(directory, 'first'))),
      succeeded(binnacle('backup', 'verify', url)),
    ]);
    expect(latest).toMatch(new RegExp(`of timeline 0002-\\w+: 3 keys, revision ${revision}\n`));
    expect(Number(/keys, revision (\d+)/.exec(first)?.[1])).toBeGreaterThan(revision + 1e9);
    expect(verified).toContain('Verified timeline 0002-');
  });
});
