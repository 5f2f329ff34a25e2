// Runs commands as the kit's backup pods do: with a kit.json, and an API server that keeps the
// status ConfigMap.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Client } from '../../../node/src/foundation/client/index.ts';
import type { KitBackup } from '../../../node/src/operations/cluster-config/index.ts';
import { FakeApi } from '../../../node/src/operations/kubernetes/testing/fake-api.ts';
import type { BackupStatus } from '../../../node/src/foundation/wire/backup-status.ts';
import { startCluster } from '../../support/cluster.ts';
import { runBinnacle } from '../../support/run-binnacle.ts';
import { kitJson, testKit } from '../../../node/src/operations/cluster-config/testing/kit.ts';

const KIT = { ...testKit({ mode: 'plain' }, 1), namespace: 'shop' };
const BACKUP = {
  retention: { count: 28, days: 7 },
  encryptionKeyFile: '',
  compression: 'none' as const,
  verify: true,
};

export type Settings = Partial<KitBackup> & Pick<KitBackup, 'destination'>;

export async function startKitPod(stack: AsyncDisposableStack) {
  const cluster = stack.adopt(await startCluster(), (one) => one.stop());
  const client = stack.use(new Client({ endpoints: cluster.endpoints }));
  await client.put('greeting', 'hello');
  const api = stack.adopt(new FakeApi(), (one) => one.stop());
  const kitFile = join(cluster.directory, 'kit.json');
  const environment = {
    BINNACLE_KIT_FILE: kitFile,
    BINNACLE_TEST_KUBERNETES_API: await api.start(),
    KUBERNETES_SERVICE_HOST: '127.0.0.1',
    AWS_EC2_METADATA_DISABLED: 'true',
  };
  return {
    directory: cluster.directory,
    endpoints: cluster.endpoints,
    client,
    api,
    environment,
    configure(backup: Settings, secondary?: Settings): void {
      const secondaryBackup = secondary && { ...BACKUP, ...secondary, maxAgeHours: 50 };
      const kit = { ...KIT, backup: { ...BACKUP, ...backup } };
      writeFileSync(kitFile, kitJson({ ...kit, ...(secondaryBackup && { secondaryBackup }) }));
    },
    run: (args: readonly string[], credentials = {}) =>
      runBinnacle([...args, `--endpoints=${cluster.endpoints.join()}`], {
        ...environment,
        ...credentials,
      }),
    status(entry: 'status.json' | 'secondary.json'): BackupStatus | undefined {
      const stored = api.peek('configmaps', 'shop', 'binnacle-backup-status');
      const text = (stored?.['data'] as Record<string, string> | undefined)?.[entry];
      return text === undefined ? undefined : (JSON.parse(text) as BackupStatus);
    },
  };
}
