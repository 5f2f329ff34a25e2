// Backup schedule, destination and retention.
import { z } from 'zod';
import { azure, gcs, s3 } from './cloud-storage.ts';
import { schedule } from './cron.ts';
import { choice, flag, objectName, section, structural, text, wholeNumber } from './fields.ts';
import { quantityOrNone, volumeSize } from './quantity.ts';

const volume = section({
  size: volumeSize('10Gi')
    .default('10Gi')
    .describe(
      'Size of the backup volume. When it is full, the oldest backups are deleted before their retention ends.',
    ),
  class: objectName('the name of a StorageClass')
    .default('')
    .describe(
      'StorageClass of the backup volume. Empty uses the default class. Cannot be changed after the volume is created.',
    ),
  existingClaim: objectName('the name of a PersistentVolumeClaim')
    .meta(structural)
    .default('')
    .describe('Existing PersistentVolumeClaim to use instead of creating one.'),
});

export const directoryPath = text('the path of a directory')
  .default('')
  .describe(
    'Path for kind: directory. It is relative to cluster.yaml or, on Kubernetes, under one of extraVolumeMounts.',
  );

const destination = section({
  kind: choice('DestinationKind', ['volume', 's3', 'azure', 'gcs', 'directory'])
    .meta(structural)
    .default('volume')
    .describe(
      'Destination type: volume (a PersistentVolumeClaim), s3 (an S3-compatible store), azure (Azure Blob Storage), gcs (Google Cloud Storage) or directory (see path).',
    ),
  volume: volume.prefault({}).describe('Settings for kind: volume.'),
  s3: s3.prefault({}).describe('Settings for kind: s3.'),
  azure: azure.prefault({}).describe('Settings for kind: azure.'),
  gcs: gcs.prefault({}).describe('Settings for kind: gcs.'),
  path: directoryPath,
});

const retention = section({
  count: wholeNumber('a number of backups', 1, 100_000)
    .default(28)
    .describe('Number of most recent backups to keep, regardless of age.'),
  days: wholeNumber('a number of days', 1, 36_500)
    .default(7)
    .describe('Number of days to keep every backup, regardless of count.'),
});

export const encryption = section({
  secret: objectName('the name of a Secret')
    .default('')
    .describe(
      'Secret whose "key" entry holds the encryption keys, one per line. The last key encrypts, and any key can decrypt. Empty disables client-side encryption.',
    ),
  keyFile: text('the path of a file')
    .default('')
    .describe(
      'Key file to use instead of a Secret. The path is relative to cluster.yaml or, on Kubernetes, under one of extraVolumeMounts.',
    ),
});

const matching = (regex: RegExp, what: string) =>
  text(what).regex(regex, { error: `must be ${what}` });

const archive = section({
  interval: matching(
    /^([1-9]\d{2,3}ms|([1-9]|[1-5]\d|60)s)$/,
    'a duration from 100ms to 60s, such as 500ms or 1s',
  )
    .default('1s')
    .describe(
      'How often new writes are uploaded. A disaster can lose the writes of one interval plus the upload time.',
    ),
  recoveryWindow: matching(/^[1-9]\d{0,3}[hd]$/, 'a number of hours or days, such as 36h or 7d')
    .default('7d')
    .describe('How far back any point in time can be restored.'),
});

const amounts = z
  .record(z.string(), quantityOrNone('1Gi'), {
    error: 'must be a map of resource quantities, such as {cpu: 250m, memory: 1Gi}',
  })
  .default({});

const resources = section({
  requests: amounts.describe(
    'Requests, used as set. The defaults are 100m of CPU, the memory of a member (for the archiver, 256Mi per 4 GiB of storage.quota), and ephemeral-storage for the database, up to 10Gi.',
  ),
  limits: amounts.describe(
    'Limits, used as set. The defaults are those of a member, and ephemeral-storage for the database.',
  ),
});

const maxAgeHours = wholeNumber('a number of hours', 1, 24 * 366);

const secondaryVolume = section({
  existingClaim: volume.shape.existingClaim.describe('Existing PersistentVolumeClaim to use.'),
});

const secondaryDestination = section({
  ...destination.shape,
  kind: choice('SecondaryKind', ['none', 'volume', 's3', 'azure', 'gcs', 'directory'])
    .meta(structural)
    .default('none')
    .describe(
      'Destination type: none (no secondary backups), s3, azure, gcs, volume (an existing claim) or directory (see path). Prefer volume to directory, whose mount every member needs to start.',
    ),
  volume: secondaryVolume
    .prefault({})
    .meta({ argsName: 'SecondaryVolume' })
    .describe('Settings for kind: volume.'),
});

const secondary = section({
  destination: secondaryDestination
    .prefault({})
    .meta({ argsName: 'SecondaryDestination' })
    .describe('Where secondary backups are stored. Must differ from backup.destination.'),
  schedule: schedule('30 3 * * *')
    .default('30 3 * * *')
    .describe('Schedule of secondary backups in cron format (UTC).'),
  retention: retention.prefault({}).describe('Retention policy of secondary backups.'),
  encryption: section({
    ...encryption.shape,
    secret: encryption.shape.secret.describe(
      'Secret whose "key" entry holds the encryption keys, one per line. If this and keyFile are empty, backup.encryption applies.',
    ),
  })
    .prefault({})
    .meta({ argsName: 'SecondaryEncryption' })
    .describe('Client-side encryption of secondary backups.'),
  compression: choice('SecondaryCompression', ['inherit', 'none', 'zstd'])
    .default('inherit')
    .describe('Compression of secondary backups. inherit uses backup.compression.'),
  maxAgeHours: maxAgeHours
    .default(50)
    .describe(
      'Alert after this many hours without a verified secondary backup. Must be longer than their interval.',
    ),
});

export const backup = section({
  enabled: flag().meta(structural).default(false).describe('Enable scheduled backups.'),
  schedule: schedule('0 */6 * * *')
    .default('0 */6 * * *')
    .describe('Backup schedule in cron format (UTC).'),
  destination: destination.prefault({}).describe('Where backups are stored.'),
  continuous: flag()
    .meta(structural)
    .default(false)
    .describe(
      'Archive every write for point-in-time recovery. Requires object storage or a volume that several nodes can mount.',
    ),
  archive: archive.prefault({}).describe('Settings for continuous: true.'),
  retention: retention.prefault({}).describe('Retention policy.'),
  encryption: encryption.prefault({}).describe('Client-side encryption.'),
  allowShorterRetention: flag()
    .optional()
    .describe(
      'Let default values shorten the retention and the recovery window that a destination has recorded. Other values always do. Unset it after the next backup.',
    ),
  allowUnencrypted: flag()
    .optional()
    .describe(
      'Without a key, stop encrypting at a destination whose backups are encrypted. Unset it after the next backup.',
    ),
  retiredKeys: z
    .array(matching(/^[0-9a-f]{16}$/, 'a key ID, as `backup list` shows it'), {
      error: 'must be a list of key IDs',
    })
    .optional()
    .describe('IDs of keys that the key file may lack, although backups still need them.'),
  compression: choice('Compression', ['none', 'zstd'])
    .default('none')
    .describe('Compress new backups, before any encryption.'),
  verify: flag()
    .meta(structural)
    .default(true)
    .describe(
      'Verify each backup by restoring it into a temporary member and comparing it with the source.',
    ),
  resources: resources
    .prefault({})
    .meta({ argsName: 'BackupResources' })
    .describe('Resources of the backup Jobs, the archiver and the bootstrap pod.'),
  waitForRestore: flag()
    .default(false)
    .describe(
      'Make a new installation wait for a restore before serving clients, even if its destinations have no backups of its name. Has no effect on an existing cluster.',
    ),
  startEmpty: flag()
    .meta(structural)
    .default(false)
    .describe(
      'Let a new cluster start empty although a destination has backups of its name, or cannot be checked for them. Unset it once the cluster runs.',
    ),
  maxAgeHours: maxAgeHours
    .default(26)
    .describe(
      'Alert after this many hours without a verified backup. Must be longer than the backup interval.',
    ),
  secondary: secondary
    .prefault({})
    .describe(
      'A second destination, with its own backups, status and alert. Applies only to Kubernetes.',
    ),
});
