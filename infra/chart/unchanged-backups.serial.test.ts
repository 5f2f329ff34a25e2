// backup.secondary and backup.compression change no backup object for those who do not set them.
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { CHART, helm, needsHelm, objectsIn } from './testing/helm.ts';

const RELEASE_0_7 = 'bb80ea42';
const NAMES = /^binnacle-(backup|secondary|archive|bootstrap|config)$/;

const VALUES = {
  image: { tag: '1' },
  tls: { oldCaIdleMinutes: 60, rotateInBackground: true },
  backup: {
    enabled: true,
    continuous: true,
    destination: { kind: 'gcs', gcs: { bucket: 'backups', credentialsSecret: 'login' } },
    encryption: { secret: 'key' },
  },
  bootstrap: { from: { destination: { kind: 'volume', volume: { existingClaim: 'old' } } } },
  networkPolicy: { defaultDeny: true },
};

/** Without their metadata, which has the version. */
async function backupObjects(chart: string) {
  return objectsIn(await helm(['template', 'binnacle', chart], VALUES))
    .filter(({ metadata }) => NAMES.test(metadata.name))
    .map((object) => ({ ...object, metadata: object.metadata.name }));
}

test('the backup objects are those of 0.7.0', { timeout: 600_000 }, async (context) => {
  needsHelm(context);
  const install = join(CHART, '../../test/compat/install.sh');
  const released = String(execFileSync(install, [RELEASE_0_7])).trim();
  const objects = await backupObjects(CHART);
  expect(objects.map(({ kind }) => kind)).toContain('CronJob');
  expect(objects).toEqual(await backupObjects(join(released, 'helm/binnacle')));
});
