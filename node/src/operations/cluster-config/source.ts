// The keys that locate another cluster's backups, shared by bootstrap.from and standby.from.
import { directoryPath } from './backup.ts';
import { azure, gcs, s3 } from './cloud-storage.ts';
import { choice, objectName, optionalText, section, structural, text } from './fields.ts';

const CLUSTER = /^([a-z0-9][a-z0-9-]*\/)?[A-Za-z0-9][\w.-]*$/;

export const clusterName = optionalText(
  'NAMESPACE/NAME of a cluster, such as prod/binnacle',
  CLUSTER,
);

export const timelineId = text('the ID of a timeline').default('');

/** What differs between the descriptions of the two sections. */
interface Wording {
  readonly section: 'bootstrap' | 'standby';
  /** Prefix of the types in Pulumi programs. */
  readonly argsName: string;
  /** The meaning of kind: none. */
  readonly none: string;
  /** What applies if credentialsSecret is empty. */
  readonly withoutSecret: string;
}

const volume = section({
  existingClaim: objectName('the name of a PersistentVolumeClaim')
    .meta(structural)
    .default('')
    .describe('PersistentVolumeClaim that holds the backups. It is mounted read-only.'),
});

function cloudSections({ section: owner, withoutSecret }: Wording) {
  const prefix = s3.shape.prefix.describe(
    `Object key prefix. Defaults to <namespace>/<name>/ of ${owner}.from.cluster.`,
  );
  const secret = (content: string) =>
    s3.shape.credentialsSecret.describe(`Secret ${content}. Empty uses ${withoutSecret}.`);
  return {
    s3: section({
      bucket: s3.shape.bucket,
      prefix,
      endpoint: s3.shape.endpoint,
      region: s3.shape.region,
      forcePathStyle: s3.shape.forcePathStyle,
      credentialsSecret: secret('with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY'),
    }),
    azure: section({
      ...azure.shape,
      prefix,
      credentialsSecret: secret('with the same entries as for backup.destination.azure'),
    }),
    gcs: section({
      ...gcs.shape,
      prefix,
      credentialsSecret: secret('whose "key.json" entry holds a service account key'),
    }),
  };
}

const KINDS = ['none', 'backup', 'volume', 's3', 'azure', 'gcs', 'directory'] as const;

export function sourceDestination(wording: Wording) {
  const cloud = cloudSections(wording);
  const named = (suffix: string) => ({ argsName: `${wording.argsName}${suffix}` });
  return section({
    kind: choice(`${wording.argsName}Kind`, KINDS)
      .meta(structural)
      .default('none')
      .describe(
        `Source type: none (${wording.none}), backup (use backup.destination), or volume, s3, azure, gcs or directory for another location.`,
      ),
    volume: volume.prefault({}).meta(named('Volume')).describe('Settings for kind: volume.'),
    s3: cloud.s3.prefault({}).meta(named('S3')).describe('Settings for kind: s3.'),
    azure: cloud.azure.prefault({}).meta(named('Azure')).describe('Settings for kind: azure.'),
    gcs: cloud.gcs.prefault({}).meta(named('Gcs')).describe('Settings for kind: gcs.'),
    path: directoryPath,
  })
    .prefault({})
    .meta(named('Destination'));
}
