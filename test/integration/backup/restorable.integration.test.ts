// What the command line reports as restorable can be restored, and a restore picks the point that
// the operator means.
import { readFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { startCluster } from '../../support/cluster.ts';
import { runBinnacle } from '../../support/run-binnacle.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { ArchiverProcess } from './archiver-process.ts';

const TIMEOUT_MS = 300_000;

/** One member, and the commands for its archive. */
async function site(sharedDirectory?: string) {
  const cluster = await startCluster({ flags: ['--bcrypt-cost=4'], startTimeoutMs: TIMEOUT_MS });
  const client = new Client({ endpoints: cluster.endpoints });
  onTestFinished(() => (client.close(), cluster.stop()));
  const directory = sharedDirectory ?? join(cluster.directory, 'archive');
  const endpoints = `--endpoints=${cluster.endpoints.join(',')}`;
  const archiveArgs = [directory, endpoints, '--interval=100ms', '--skip-verify'];
  const binnacle = (...args: string[]) => runBinnacle(args, {}, TIMEOUT_MS);
  const paths = (suffix: string): string[] =>
    readdirSync(directory)
      .filter((name) => name.endsWith(suffix))
      .sort()
      .map((name) => join(directory, name));
  const archiver = async (awaited: string, ...flags: string[]): Promise<ArchiverProcess> => {
    const started = new ArchiverProcess([...archiveArgs, ...flags]);
    onTestFinished(() => started[Symbol.dispose]());
    await started.logged(awaited);
    return started;
  };
  const plan = (...flags: string[]) =>
    binnacle(
      'restore',
      '--from',
      directory,
      '--plan',
      '--data-dir',
      join(cluster.directory, 'new'),
      ...flags,
    );
  return { cluster, client, directory, endpoints, archiveArgs, binnacle, paths, archiver, plan };
}

function damage(path: string): void {
  const bytes = readFileSync(path);
  bytes[bytes.length >> 1]! ^= 1;
  writeFileSync(path, bytes);
}

test(
  'a damaged segment fails the plan, is listed as a gap, and is healed by a new base backup',
  async () => {
    const { client, directory, binnacle, paths, archiver, plan } = await site();
    const first = await archiver('saved base backup');
    await client.put('key', 'value');
    expect(await first.stop()).toBe(0);
    damage(paths('.segment').at(-1)!);
    expect(await plan()).toMatchObject({ code: 1, stderr: expect.stringContaining('is damaged') });
    expect(await binnacle('backup', 'verify', directory)).toMatchObject({ code: 1 });
    const { stdout } = await binnacle('backup', 'list', directory, '--ranges');
    expect(stdout).toContain('GAP: a segment is damaged');

    // The archiver uploads a damaged end again, and replaces a damaged base backup.
    damage(paths('.snapshot')[0]!);
    const second = await archiver('saved base backup');
    expect(await second.stop()).toBe(0);
    expect(await plan()).toMatchObject({ code: 0, stdout: expect.stringContaining('1 key') });
  },
  TIMEOUT_MS,
);

test(
  'a base backup on demand outlives a lifecycle rule that expires everything before it',
  async () => {
    const { client, archiveArgs, binnacle, paths, archiver, plan } = await site();
    const running = await archiver('saved base backup');
    expect(await binnacle('archive', ...archiveArgs, '--base-backup')).toMatchObject({ code: 0 });
    await client.put('key', 'value');
    expect(await running.stop()).toBe(0);
    const cutoffMs = statSync(paths('.snapshot')[1]!).mtimeMs;
    const expired = paths('').filter(
      (path) => statSync(path).mtimeMs < cutoffMs || path.includes('timeline-'),
    );
    for (const path of expired) rmSync(path);
    expect(await plan()).toMatchObject({ code: 0, stdout: expect.stringContaining('1 key') });
  },
  TIMEOUT_MS,
);

test(
  'an archiver without the key does not continue an encrypted timeline',
  async () => {
    const { cluster, archiveArgs, binnacle, paths, archiver, plan } = await site();
    const keyFile = join(cluster.directory, 'key');
    writeFileSync(keyFile, 'ab'.repeat(32));
    await (await archiver('saved base backup', `--encryption-key-file=${keyFile}`)).stop();
    const missingKey = { code: 1, stderr: expect.stringContaining('--encryption-key-file') };
    expect(await Promise.all([binnacle('archive', ...archiveArgs), plan()])).toMatchObject([
      missingKey,
      missingKey,
    ]);
    expect(paths('.segment')).toEqual([]);
    await (await archiver('saved base backup', '--allow-unencrypted')).stop();
    expect(paths('.segment').filter((path) => path.includes('/log-0001-'))).toEqual([]);
    expect(await plan()).toMatchObject({ code: 0, stdout: expect.stringContaining('=0002-') });
  },
  TIMEOUT_MS,
);

test(
  'with two clusters under one name, each restores its own archive, a new one must choose, and both are verified',
  async () => {
    const production = await site();
    const { directory, binnacle, endpoints } = production;
    const copy = await site(directory);
    await Promise.all([production.client.put('owner', 'old'), copy.client.put('owner', 'copy')]);
    const running = await production.archiver('saved base backup');
    await (await copy.archiver('saved base backup')).stop();
    await production.client.put('owner', 'production');
    await running.stop();
    const [latest, prefix, fresh, verified] = await Promise.all([
      binnacle('restore', '--from', directory, endpoints, '--in-place', '--plan'),
      binnacle('restore', '--from', directory, endpoints, '--prefix=owner', '--plan'),
      production.plan(),
      binnacle('backup', 'verify', directory),
    ]);
    const own = { code: 0, stdout: expect.stringContaining('--timeline=0001-') };
    const refusal = { code: 1, stderr: expect.stringMatching(/unrelated.*--timeline.*--timeline/) };
    expect([prefix, latest, fresh]).toMatchObject([own, own, refusal]);
    expect(verified.stdout).toMatch(/Verified timeline 0001-.*Verified timeline 0002-/s);
  },
  TIMEOUT_MS,
);

test(
  'a pause is a gap in time, a revision includes later changes of users, and a rejected archiver fails',
  async () => {
    const { cluster, client, directory, binnacle, archiver, plan } = await site();
    await (await archiver('saved base backup')).stop();
    await client.archive.disable(cluster.member(0).clientUrl);
    const { revision } = await client.put('key', 'value');
    const inPause = new Date().toISOString();
    await client.auth.addUser('root', 'old');
    await client.auth.grantRole('root', 'root');
    await client.auth.enable();
    using root = new Client({ endpoints: cluster.endpoints, user: 'root', password: 'old' });
    const running = await archiver('continuing timeline', '--user=root:old');
    await root.delete('key');
    await eventually('the upload', async () => (await root.archive.status())?.lagMs === 0);
    await root.auth.changePassword('root', 'new');
    await running.logged("rejects the archiver's credentials");
    expect(await running.stop()).toBe(1);
    expect(running.output).toMatch(/may not be restorable: the cluster rejects/);

    const [byTime, byRevision, list] = await Promise.all([
      plan('--time', inPause),
      plan(`--revision=${revision}`),
      binnacle('backup', 'list', directory, '--ranges'),
    ]);
    expect(byTime.stderr).toMatch(/uncertain, because no timestamps were written.*--revision/);
    expect(byRevision.stdout).toMatch(/1 key.*authentication is enabled/s);
    expect(list.stdout).toContain('GAP: its writes have no timestamps');
  },
  TIMEOUT_MS,
);
