// The commands against Azurite and fake-gcs-server: a verified backup, the archive, and a restore of its last point.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { Client } from '../../../node/src/client/index.ts';
import { eventually } from '../../../node/src/platform/testing/waiting.ts';
import { startCluster } from '../../support/cluster.ts';
import { runBinnacle } from '../../support/run-binnacle.ts';
import { ArchiverProcess } from './archiver-process.ts';
import { AZURE, GCS, STORE_ENVIRONMENT, available } from './stores.ts';

const TIMEOUT_MS = 180_000;

test.for(available(AZURE, GCS))(
  'a write that only the archive in $name has is restored',
  { timeout: 3 * TIMEOUT_MS },
  async (store) => {
    const directory = mkdtempSync(join(tmpdir(), 'binnacle-cloud-'));
    const [cluster, server] = await Promise.all([startCluster(), store.start(directory)]);
    onTestFinished(async () => {
      await Promise.all([cluster.stop(), server.stop()]);
      rmSync(directory, { recursive: true, force: true });
    });
    const url = store.urlOf(server.port, 'prod/shop');
    const endpoints = `--endpoints=${cluster.endpoints.join(',')}`;
    const binnacle = async (...args: string[]): Promise<string> => {
      const { code, stdout, stderr } = await runBinnacle(
        [...args, endpoints],
        STORE_ENVIRONMENT,
        TIMEOUT_MS,
      );
      expect(code, stdout + stderr).toBe(0);
      return stdout + stderr;
    };
    using client = new Client({ endpoints: cluster.endpoints });
    await client.put('app/config', 'old');
    expect(
      await binnacle('backup', 'run', url, `--status-file=${directory}/status.json`),
    ).toContain('verified');

    using archiver = new ArchiverProcess(
      [url, '--interval=100ms', '--skip-verify', endpoints],
      STORE_ENVIRONMENT,
    );
    await eventually(
      'a base backup',
      async () => ((await client.archive.status())?.archivedMs ?? 0) > 0,
      TIMEOUT_MS,
    );
    await client.put('app/config', 'new');
    expect(await archiver.stop(), archiver.output).toBe(0);

    await client.delete('app/config');
    await binnacle(
      'restore',
      '--from',
      url,
      '--prefix=app/',
      '--allow-unverified',
      '--yes=binnacle',
    );
    expect((await client.range('app/config')).kvs.map((kv) => kv.text())).toEqual(['new']);
  },
);
