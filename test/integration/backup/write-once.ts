// The commands against a destination whose objects can be neither replaced nor deleted.
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import type { Manifest } from '../../../node/src/operations/backup/index.ts';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { startCluster } from '../../support/cluster.ts';
import { runBinnacle } from '../../support/run-binnacle.ts';
import { ArchiverProcess } from './archiver-process.ts';
import { startRetentionProxy } from './retention-proxy.ts';
import { STORE_ENVIRONMENT, type Store } from './stores.ts';

export const TIMEOUT_MS = 600_000;

/** @param hasOwnLock the server enforces the retention, so the proxy is bypassed */
export async function writeOnceSite(store: Store, hasOwnLock = false) {
  const stack = new AsyncDisposableStack();
  onTestFinished(() => stack.disposeAsync());
  const cluster = stack.adopt(await startCluster(), (one) => one.stop());
  const server = stack.adopt(await store.start(cluster.directory), (one) => one.stop());
  const policy = stack.use(await startRetentionProxy(store, server.port));
  const url = store.urlOf(hasOwnLock ? server.port : policy.port, 'prod/shop');
  const key = join(cluster.directory, 'key');
  writeFileSync(key, randomBytes(32));
  const flags = [`--endpoints=${cluster.endpoints.join()}`, `--encryption-key-file=${key}`];
  const binnacle = async (args: string[], env = {}) => {
    const outcome = await runBinnacle(
      [...args, ...flags],
      { ...STORE_ENVIRONMENT, ...env },
      TIMEOUT_MS,
    );
    if (outcome.code !== 0) throw new Error(outcome.stdout + outcome.stderr);
    return outcome;
  };
  const run = ['backup', 'run', url, `--status-file=${key}.json`, '--keep=1', '--keep-days=0'];
  return {
    url,
    policy,
    binnacle,
    client: stack.use(new Client({ endpoints: cluster.endpoints })),
    backUp: async (more: string[] = [], env = {}) =>
      (await binnacle([...run, ...more], env)).stderr,
    archive: () =>
      stack.use(new ArchiverProcess([url, '--interval=100ms', ...flags], STORE_ENVIRONMENT)),
    copies: () => [...policy.objects].filter((name) => name.includes('.snapshot')).length,
  };
}

/** Two verified backups, the archive, and a restore of a write that only the archive has. */
export async function backUpAndRestore(
  site: Awaited<ReturnType<typeof writeOnceSite>>,
): Promise<void> {
  const { client, url, binnacle, backUp } = site;
  await client.put('app/config', 'old');
  for (let i = 0; i < 2; i++) expect(await backUp()).not.toMatch(/could not|cannot/);

  const archiver = site.archive();
  await archiver.logged('saved base backup');
  const areVerified = async () => {
    const listed = JSON.parse(
      (await binnacle(['backup', 'list', url, '-w', 'json'])).stdout,
    ) as Manifest[];
    return listed.every(({ verified }) => verified !== null);
  };
  await eventually('the verification', areVerified, TIMEOUT_MS / 2);
  await client.put('app/config', 'new');
  expect(await archiver.stop(), archiver.output).toBe(0);
  expect(archiver.output).not.toMatch(/failed|could not|immutable/);

  await client.delete('app/config');
  await binnacle(['restore', '--from', url, '--in-place', '--yes=binnacle']);
  expect((await client.get('app/config'))?.text()).toBe('new');
}
