// bootstrap.from: the backup or archive that a cluster without data is created from.
import { directoryPath, encryption } from './backup.ts';
import { azure, gcs, s3 } from './cloud-storage.ts';
import {
  choice,
  objectName,
  section,
  structural,
  text,
  wholeNumber,
  optionalText,
} from './fields.ts';

const DATE = String.raw`\d{4}-(0[1-9]|1[0-2])-(0[1-9]|[12]\d|3[01])`;
const CLOCK = String.raw`([01]\d|2[0-3]):[0-5]\d:[0-5]\d(\.\d+)?`;
const ZONE = String.raw`(Z| ?[+-]([01]\d|2[0-3])(:?[0-5]\d)?)`;
const AGE = String.raw`(\d{1,4}[dhms])+`;
const TIME = new RegExp(`^(${DATE}[T ]${CLOCK}${ZONE}|${AGE})$`);
const CLUSTER = /^([a-z0-9][a-z0-9-]*\/)?[A-Za-z0-9][\w.-]*$/;

const volume = section({
  existingClaim: objectName('the name of a PersistentVolumeClaim')
    .meta(structural)
    .default('')
    .describe('PersistentVolumeClaim that holds the backups. It is mounted read-only.'),
});

const prefix = s3.shape.prefix.describe(
  'Object key prefix. Defaults to <namespace>/<name>/ of bootstrap.from.cluster.',
);

const bucket = section({
  bucket: s3.shape.bucket,
  prefix,
  endpoint: s3.shape.endpoint,
  region: s3.shape.region,
  forcePathStyle: s3.shape.forcePathStyle,
  credentialsSecret: s3.shape.credentialsSecret.describe(
    "Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Empty uses the backup pod's credentials.",
  ),
});

const container = section({
  ...azure.shape,
  prefix,
  credentialsSecret: azure.shape.credentialsSecret.describe(
    "Secret with the same entries as for backup.destination.azure. Empty uses the backup pod's credentials.",
  ),
});

const gcsBucket = section({
  ...gcs.shape,
  prefix,
  credentialsSecret: gcs.shape.credentialsSecret.describe(
    `Secret whose "key.json" entry holds a service account key. Empty uses the backup pod's credentials.`,
  ),
});

const destination = section({
  kind: choice('BootstrapKind', ['none', 'backup', 'volume', 's3', 'azure', 'gcs', 'directory'])
    .meta(structural)
    .default('none')
    .describe(
      'Source type: none (start empty), backup (use backup.destination), or volume, s3, azure, gcs or directory for another location.',
    ),
  volume: volume
    .prefault({})
    .meta({ argsName: 'BootstrapVolume' })
    .describe('Settings for kind: volume.'),
  s3: bucket.prefault({}).meta({ argsName: 'BootstrapS3' }).describe('Settings for kind: s3.'),
  azure: container
    .prefault({})
    .meta({ argsName: 'BootstrapAzure' })
    .describe('Settings for kind: azure.'),
  gcs: gcsBucket
    .prefault({})
    .meta({ argsName: 'BootstrapGcs' })
    .describe('Settings for kind: gcs.'),
  path: directoryPath,
});

const from = section({
  destination: destination
    .prefault({})
    .meta({ argsName: 'BootstrapDestination' })
    .describe('Where the backups or the archive are stored.'),
  cluster: optionalText('NAMESPACE/NAME of a cluster, such as prod/binnacle', CLUSTER).describe(
    'Cluster to clone, as NAMESPACE/NAME (NAME for a local cluster). Defaults to this cluster or, at another destination, the only cluster stored there.',
  ),
  name: text('the name of a backup')
    .default('')
    .describe(
      'Name of the backup to restore. If name, time and revision are all unset, the latest recoverable point is restored.',
    ),
  time: optionalText(
    'a time with a zone, such as 2026-11-21T07:00:00Z, or a duration such as 1d',
    TIME,
  ).describe(
    'Restore the state at this time (RFC 3339, with a zone), or this long before the restore, such as 1d.',
  ),
  revision: wholeNumber('a revision', 0, 10 ** 15)
    .default(0)
    .describe('Restore the state at this revision. 0 means unset.'),
  timeline: text('the ID of a timeline')
    .default('')
    .describe('Timeline to use when several contain the time or revision.'),
  encryption: encryption
    .prefault({})
    .describe('Encryption keys of the source, if they differ from backup.encryption.'),
});

export const bootstrap = section({
  from: from
    .prefault({})
    .meta({ argsName: 'BootstrapFrom' })
    .describe(
      'Restore a backup whenever no member has data, instead of starting empty. Has no effect on a cluster that has data.',
    ),
});
