// Every scenario, by the cluster that it needs.
import { certificates, installation } from './kubernetes/certificates.ts';
import { snapshotImport } from './kubernetes/migration.ts';
import { providedCertificates } from './kubernetes/provided-certificates.ts';
import { lostVolumes, mistakes } from './kubernetes/recovery.ts';
import { salvage } from './kubernetes/salvage.ts';
import { takeover, takeoverWithOutage } from './kubernetes/takeover.ts';
import { corruption, diverged } from './local/damage.ts';
import { backupNames, localCluster, quickStart } from './local/getting-started.ts';
import { migration } from './local/migration.ts';
import { compression, recovery, replacedCluster } from './local/recovery.ts';
import { standby } from './local/standby.ts';

/** These also run with the integration tests. */
export const SAMPLE = [recovery(true)];

export const LOCAL = [
  ...SAMPLE,
  recovery(false),
  quickStart,
  localCluster,
  standby,
  backupNames,
  replacedCluster,
  compression,
  corruption,
  diverged,
  migration('3.6'),
  migration('3.5'),
];

export const KUBERNETES = [
  salvage,
  installation,
  mistakes,
  lostVolumes,
  certificates,
  providedCertificates,
  snapshotImport,
  takeoverWithOutage,
  takeover(false),
  takeover(true),
];
