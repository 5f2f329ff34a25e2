// Configurations with backup.secondary, for comparing the chart with the Pulumi program.
import type { ClusterConfigInput } from '../../../node/src/operations/cluster-config/index.ts';
import { NAMESPACE } from './helm.ts';

type Backup = NonNullable<ClusterConfigInput['backup']>;
type Secondary = NonNullable<Backup['secondary']>;

const nas = {
  extraVolumes: [{ name: 'nas', persistentVolumeClaim: { claimName: 'shared' } }],
  extraVolumeMounts: [{ name: 'nas', mountPath: '/mnt/nas' }],
};
const place = { prefix: 'a&b', endpoint: 'http://offsite.example:9001', credentialsSecret: 'far' };
const s3 = (more = {}) => ({ kind: 's3', s3: { bucket: 'backups', ...more } }) as const;
const gcs = (more = {}) => ({ kind: 'gcs', gcs: { bucket: 'backups', ...more } }) as const;
const azure = (more = {}) =>
  ({ kind: 'azure', azure: { account: 'example', container: 'backups', ...more } }) as const;
const claim = (existingClaim: string) => ({ kind: 'volume', volume: { existingClaim } }) as const;
const directory = (path: string) => ({ kind: 'directory', path }) as const;

const both = (first: Backup, secondary: Secondary): ClusterConfigInput => ({
  backup: { enabled: true, ...first, secondary },
});

export const SECONDARY: readonly ClusterConfigInput[] = [
  {
    ...both(
      { destination: s3({ credentialsSecret: 'near' }), encryption: { secret: 'near-key' } },
      {
        destination: s3({
          ...place,
          region: 'eu-1',
          forcePathStyle: false,
          serverSideEncryption: 'aws:kms',
          kmsKeyId: 'arn:aws:kms:1',
        }),
        schedule: '@weekly',
        retention: { count: 30, days: 90 },
        encryption: { secret: 'far-key' },
        compression: 'zstd',
        maxAgeHours: 200,
      },
    ),
    networkPolicy: { defaultDeny: true },
    monitoring: { scrapedOtherwise: true },
  },
  {
    ...both(
      { destination: azure(), continuous: true, compression: 'zstd', verify: false },
      { destination: gcs(place), compression: 'none' },
    ),
    monitoring: { scrapedOtherwise: true },
    stopped: true,
  },
  both({ encryption: { secret: 'key' }, compression: 'zstd' }, { destination: claim('far') }),
  both({ destination: gcs({ credentialsSecret: 'near' }) }, { destination: azure() }),
  both({ destination: azure() }, { destination: azure(place) }),
  both({ startEmpty: true }, { destination: claim('far') }),
  {
    ...both({}, { destination: azure() }),
    bootstrap: { from: { destination: { kind: 'backup' } } },
  },
  both({ enabled: false }, { destination: s3() }),
  both({}, { schedule: '@daily' }),
  {
    ...nas,
    ...both(
      { encryption: { secret: 'key' } },
      { destination: directory('/mnt/nas/far'), encryption: { keyFile: '/mnt/nas/key' } },
    ),
  },
];

/** Two spellings of one place. */
const SAME_PLACES: readonly ClusterConfigInput[] = [
  both({ destination: s3() }, { destination: s3({ region: 'eu-1', credentialsSecret: 'far' }) }),
  both({ destination: s3() }, { destination: s3({ prefix: `/${NAMESPACE}/binnacle` }) }),
  both(
    { destination: gcs({ endpoint: 'https://Store.example/' }) },
    { destination: gcs({ endpoint: 'https://store.example' }) },
  ),
  both({ destination: azure({ prefix: 'a' }) }, { destination: azure({ prefix: 'a/' }) }),
  both({}, { destination: claim('binnacle-backup') }),
  both({ destination: claim('nas') }, { destination: claim('nas') }),
  {
    ...nas,
    ...both({ destination: directory('/mnt/nas/a') }, { destination: directory('/mnt/nas//a/') }),
  },
];

export const SECONDARY_CONTRADICTIONS: readonly ClusterConfigInput[] = [
  ...SAME_PLACES,
  both({}, { destination: { s3: { bucket: 'backups' } } }),
  both({}, { destination: { kind: 'volume' }, encryption: { secret: 'key', keyFile: '/key' } }),
  both({}, { destination: s3({ kmsKeyId: 'key' }) }),
  both({}, { destination: directory('/unmounted') }),
];
