// Configurations of standby clusters, for comparing the chart with the Pulumi program.
import type { ClusterConfigInput } from '../../../node/src/operations/cluster-config/index.ts';

const s3 = {
  bucket: 'backups',
  endpoint: 'http://s3.example.com:9000',
  credentialsSecret: 'login',
};
const archived = { enabled: true, continuous: true, destination: { kind: 's3', s3 } } as const;
const place = { prefix: 'a&b/', endpoint: 'https://storage.example.com:8443/x' };
const azure = { account: 'example', container: 'backups' };
const nas = {
  extraVolumes: [{ name: 'nas', persistentVolumeClaim: { claimName: 'shared' } }],
  extraVolumeMounts: [{ name: 'nas', mountPath: '/mnt/nas' }],
};

export const STANDBY: readonly ClusterConfigInput[] = [
  {
    backup: { ...archived, encryption: { secret: 'own-key' } },
    standby: { from: { destination: { kind: 'backup' }, cluster: 'east/db' }, promote: 'planned' },
    networkPolicy: { enabled: true, defaultDeny: true },
    monitoring: { scrapedOtherwise: true },
    extraEnv: [{ name: 'AWS_ACCESS_KEY_ID', value: 'replaced' }],
  },
  {
    backup: archived,
    standby: {
      from: {
        destination: { kind: 's3', s3: { ...s3, ...place, region: 'eu-1', forcePathStyle: false } },
        timeline: '0123456789012345',
        encryption: { secret: 'east-key' },
      },
      promote: 'forced',
      stepDownFor: 'east/db@0123',
      discardSuccessor: 'east/db@4567',
    },
    networkPolicy: { enabled: true },
  },
  ...(
    [
      { kind: 'azure', azure },
      { kind: 'azure', azure: { ...azure, ...place, credentialsSecret: 'login' } },
      { kind: 'gcs', gcs: { bucket: 'backups', ...place, credentialsSecret: 'login' } },
      { kind: 'volume', volume: { existingClaim: 'shared' } },
    ] as const
  ).map((destination) => ({
    standby: { from: { destination, cluster: 'east/db' } },
    networkPolicy: { enabled: true, defaultDeny: true },
  })),
  {
    ...nas,
    standby: {
      from: {
        destination: { kind: 'directory', path: '/mnt/nas/east' },
        encryption: { keyFile: '/mnt/nas/key' },
      },
      promote: 'forced',
    },
  },
];

export const STANDBY_CONTRADICTIONS: readonly ClusterConfigInput[] = [
  { standby: { promote: 'detached' } },
  { backup: archived, standby: { from: { destination: { kind: 'backup' } } } },
  { backup: archived, standby: { from: { destination: { kind: 's3', s3 } } } },
  {
    backup: { enabled: true, secondary: { destination: { kind: 's3', s3 } } },
    standby: { from: { destination: { kind: 's3', s3 } } },
  },
  {
    standby: {
      from: {
        destination: { kind: 'directory', path: '/mnt/east' },
        encryption: { keyFile: '/key' },
      },
    },
  },
];
