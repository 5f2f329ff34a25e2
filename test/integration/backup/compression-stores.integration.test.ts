// The size of a compressed backup is unknown when its upload starts.
import { randomBytes } from 'node:crypto';
import { expect, onTestFinished, test } from 'vitest';
import { variants } from '../../../node/src/foundation/platform/testing/variants.ts';
import type { Manifest } from '../../../node/src/operations/backup/index.ts';
import { runBinnacle } from '../../support/run-binnacle.ts';
import { ZSTD, backupSite } from './backup-site.ts';
import { AZURE, GCS, S3, STORE_ENVIRONMENT, available } from './stores.ts';

test.each(variants(available(S3, AZURE, GCS)))(
  'a compressed backup of several parts is verified in $name',
  { timeout: 300_000 },
  async (store) => {
    const { cluster, client, endpoints } = await backupSite();
    const server = await store.start(cluster.directory);
    onTestFinished(() => server.stop());
    for (let n = 0; n < 20; n++) await client.put(`random/${n}`, randomBytes(1_000_000));
    const args = ['backup', 'run', store.urlOf(server.port, 'shop'), endpoints, ZSTD, '-w=json'];
    const outcome = await runBinnacle(
      args,
      STORE_ENVIRONMENT,
      240_000,
      undefined,
      cluster.directory,
    );
    expect(outcome.code, outcome.stderr).toBe(0);
    const [{ format, verified, data }] = JSON.parse(outcome.stdout) as [Manifest];
    expect({ format, keys: verified?.keys }).toEqual({ format: 2, keys: 21 });
    expect(data.bytes).toBeGreaterThan(20_000_000);
  },
);
