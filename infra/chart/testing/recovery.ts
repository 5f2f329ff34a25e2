// Configurations with continuous archiving and bootstrap.from, for comparing the chart with the
// Pulumi program.
import type { ClusterConfigInput } from '../../../node/src/operations/cluster-config/index.ts';

const s3 = { bucket: 'backups', credentialsSecret: 'own-login' };
const toS3 = { enabled: true, destination: { kind: 's3', s3 } } as const;
const nas = {
  extraVolumes: [{ name: 'nas', persistentVolumeClaim: { claimName: 'shared' } }],
  extraVolumeMounts: [{ name: 'nas', mountPath: '/mnt/nas/' }],
};
const claim = (existingClaim: string) => ({ kind: 'volume', volume: { existingClaim } }) as const;
const place = { prefix: 'a/b', endpoint: 'https://storage.example.com/x' };
const azure = (more = {}) =>
  ({ kind: 'azure', azure: { account: 'example', container: 'backups', ...more } }) as const;
const gcs = (more = {}) => ({ kind: 'gcs', gcs: { bucket: 'backups', ...more } }) as const;

export const RECOVERY: readonly ClusterConfigInput[] = [
  ...[azure, gcs].map((destination) => ({
    backup: {
      enabled: true,
      destination: destination({ ...place, credentialsSecret: 'own-login' }),
    },
    bootstrap: { from: { destination: destination({ ...place, credentialsSecret: 'other' }) } },
  })),
  {
    backup: { enabled: true, continuous: true, destination: azure() },
    bootstrap: { from: { destination: gcs() } },
    resources: { requests: { cpu: 1, memory: '3Gi' }, limits: { memory: '3Gi' } },
    reconcile: { resources: { requests: { cpu: '250m' } } },
    storage: { quota: '10GiB', size: '40Gi' },
  },
  {
    backup: {
      enabled: true,
      destination: gcs(),
      resources: { requests: { memory: '4Gi', cpu: '' }, limits: { 'ephemeral-storage': '1Gi' } },
    },
    bootstrap: { from: { destination: azure() } },
  },
  {
    backup: { ...toS3, continuous: true, archive: { interval: '500ms', recoveryWindow: '36h' } },
    bootstrap: { from: { destination: { kind: 'backup' }, cluster: 'prod/db', name: 'a' } },
    monitoring: { scrapedOtherwise: true },
    podAnnotations: { team: 'storage' },
    placement: { tolerations: [{ key: 'dedicated', operator: 'Exists' }] },
  },
  {
    backup: { ...toS3, verify: false, encryption: { secret: 'own-key' }, compression: 'zstd' },
    bootstrap: {
      from: {
        destination: {
          kind: 's3',
          s3: {
            bucket: 'prod',
            prefix: 'a&b/',
            endpoint: 'https://s3.example.com',
            region: 'eu-1',
            forcePathStyle: false,
            credentialsSecret: 'prod-login',
          },
        },
        revision: 3_000_000_123,
        timeline: '0123456789012345',
        encryption: { secret: 'prod-key' },
      },
    },
  },
  { bootstrap: { from: { destination: claim('old'), time: '2026-11-21T07:00:00+01:00' } } },
  { backup: { enabled: true }, bootstrap: { from: { destination: claim('binnacle-backup') } } },
  {
    ...nas,
    backup: {
      enabled: true,
      continuous: true,
      destination: { kind: 'directory', path: '/mnt/nas/new' },
      encryption: { keyFile: '/mnt/nas/key' },
    },
    bootstrap: {
      from: {
        destination: { kind: 'directory', path: '/mnt/nas' },
        encryption: { keyFile: '/mnt/nas/old-key' },
      },
    },
  },
];

export const RECOVERY_CONTRADICTIONS: readonly ClusterConfigInput[] = [
  {
    backup: {
      enabled: true,
      destination: { ...gcs(), kind: 'azure' },
      resources: { requests: { cpu: 2 }, limits: { cpu: 1 } },
    },
    bootstrap: { from: { destination: { ...azure(), kind: 'gcs' } } },
  },
  { backup: { continuous: true }, bootstrap: { from: { destination: { kind: 'backup' } } } },
  {
    backup: { enabled: true, continuous: true, destination: { path: '/mnt/nas2' } },
    bootstrap: { from: { time: '2026-11-21T07:00:00Z', revision: 5 } },
    ...nas,
  },
  {
    backup: {
      enabled: true,
      destination: { kind: 'directory' },
      encryption: { secret: 'key', keyFile: 'key' },
    },
    bootstrap: { from: { destination: { kind: 'volume', s3: { bucket: 'backups' } } } },
  },
];
