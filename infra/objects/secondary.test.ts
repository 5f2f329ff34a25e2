import { describe, expect, it } from 'vitest';
import {
  checkKubernetesConfig,
  clusterSchema,
  warningsOf,
  type ClusterConfigInput,
} from '../../node/src/operations/cluster-config/index.ts';
import { localEffectOf } from '../../node/src/operations/cluster-config/local-keys.ts';
import { alertsOf } from './alerts.ts';
import { clusterObjects } from './index.ts';
import { backupCronJob, secondaryCronJob } from './jobs.ts';
import { parseKitFile } from '../../node/src/operations/cluster-config/kit-reader.ts';
import { kitJsonOf } from './kit-json.ts';
import { destinationPolicy } from './network-policy.ts';
import { bootstrapDeployment, secondaryCheckDeployment } from './recovery.ts';
import type { ClusterSetup } from './types.ts';

const kitFileOf = (setup: Parameters<typeof kitJsonOf>[0]) =>
  parseKitFile(JSON.stringify(kitJsonOf(setup)), 'kit.json');

type Backup = NonNullable<ClusterConfigInput['backup']>;

const s3 = (bucket: string, more = {}) =>
  ({ kind: 's3', s3: { bucket, credentialsSecret: `${bucket}-login`, ...more } }) as const;
const FIRST: Backup = {
  enabled: true,
  continuous: true,
  destination: s3('near'),
  encryption: { secret: 'near-key' },
  compression: 'zstd',
};
const destination = s3('far', { endpoint: 'https://far.example:9001' });

const setupOf = (secondary: Backup['secondary']): ClusterSetup => ({
  config: clusterSchema.parse({ backup: { ...FIRST, secondary } }),
  namespace: 'shop',
  managedBy: 'Pulumi',
});

describe('backup.secondary', () => {
  it('adds its own pods, and restarts neither the members nor the archiver', () => {
    const objectsOf = ({ config, ...deployment }: ClusterSetup) =>
      clusterObjects(config, deployment).map((object) => JSON.stringify(object));
    const before = objectsOf(setupOf({}));
    const changed = objectsOf(setupOf({ destination }))
      .filter((text) => !before.includes(text))
      .map((text) => JSON.parse(text) as { kind: string; metadata: { name: string } })
      .map(({ kind, metadata }) => `${kind}/${metadata.name.replace(/-[0-9a-f]{8}$/, '')}`);
    expect(changed).toEqual([
      'ConfigMap/binnacle-config',
      'Job/binnacle-reconcile',
      'Role/binnacle-backup',
      'CronJob/binnacle-secondary',
      'Deployment/binnacle-bootstrap',
      'Deployment/binnacle-bootstrap-secondary',
    ]);
  });

  it('gives each pod only the Secrets of its own destination', () => {
    const setup = setupOf({ destination, encryption: { secret: 'far-key' } });
    const secretsOf = (object: object) => new Set(JSON.stringify(object).match(/(near|far)-\w+/g));
    expect(secretsOf(backupCronJob(setup))).toEqual(new Set(['near-login', 'near-key']));
    expect(secretsOf(secondaryCronJob(setup))).toEqual(new Set(['far-login', 'far-key']));
    expect(secretsOf(bootstrapDeployment(setup))).toEqual(new Set(['near-login', 'near-key']));
    expect(secretsOf(secondaryCheckDeployment(setup))).toEqual(new Set(['far-login', 'far-key']));
  });

  it.each<ClusterConfigInput>([
    { backup: { startEmpty: true } },
    { bootstrap: { from: { destination: { kind: 'backup' } } } },
  ])('starts no pod for a check that does not apply: %j', (more) => {
    const backup = { ...FIRST, secondary: { destination }, ...more.backup };
    const objects = clusterObjects(clusterSchema.parse({ ...more, backup }), setupOf({}));
    const names = objects.map(({ metadata }) => metadata.name);
    expect(names).not.toContain('binnacle-bootstrap-secondary');
  });

  it('inherits the key and the compression unless it has its own', () => {
    const setup = setupOf({ destination });
    const encryptionKeyFile = '/etc/binnacle/secondary-key/key';
    expect(kitFileOf(setup).secondaryBackup).toMatchObject({
      encryptionKeyFile,
      compression: 'zstd',
    });
    expect(JSON.stringify(secondaryCronJob(setup))).toContain('"secretName":"near-key"');
    const plain = kitFileOf(setupOf({ destination, compression: 'none' }));
    expect(plain.secondaryBackup?.compression).toBe('none');
  });

  it('opens the port of its endpoint', () => {
    const [rule] = destinationPolicy(setupOf({ destination })).spec.egress ?? [];
    expect(rule?.ports?.map(({ port }) => port)).toEqual([443, 9001]);
  });

  it('may share a bucket, but not a prefix', () => {
    const isValid = (prefix: string) => {
      const secondary = { destination: s3('near', { prefix }) };
      return checkKubernetesConfig({ backup: { ...FIRST, secondary } }, 'shop').success;
    };
    expect(['', 'shop/binnacle', 'shop/second'].map(isValid)).toEqual([false, false, true]);
  });

  it('warns about a directory, which the members mount, but not about a claim', () => {
    const directory = setupOf({ destination: { kind: 'directory', path: '/mnt/far' } });
    expect(warningsOf(directory.config)).toEqual([expect.stringContaining('existingClaim')]);
    const claim = setupOf({ destination: { kind: 'volume', volume: { existingClaim: 'far' } } });
    expect(warningsOf(claim.config)).toEqual([]);
    const mounting = clusterObjects(claim.config, claim).filter((object) =>
      JSON.stringify(object).includes('"claimName":"far"'),
    );
    expect(mounting.map(({ metadata }) => metadata.name)).toEqual([
      'binnacle-secondary',
      'binnacle-bootstrap-secondary',
    ]);
  });

  it('is unused by a local cluster', () => {
    expect(localEffectOf('backup.secondary.destination.kind')).toBeUndefined();
  });

  it('has an alert that fires independently of the first destination', () => {
    const alerts = alertsOf(setupOf({ destination }));
    /** Evaluates the rules of the form `(time() - (max(METRIC) or …) > SECONDS) unless …`. */
    const firing = (firstHours: number, secondHours: number) => {
      const ageHours: Record<string, number> = {
        backup: firstHours,
        backup_secondary: secondHours,
      };
      return alerts.flatMap(({ alert, expr }) => {
        const [, which = '', seconds] =
          /^\(time\(\) - \(max\(binnacle_(\w+)_last_verified_timestamp_seconds.* > (\d+)\) unless /.exec(
            expr,
          ) ?? [];
        return (ageHours[which] ?? 0) * 3600 > Number(seconds) ? alert : [];
      });
    };
    expect(firing(1, 49)).toEqual([]);
    expect(firing(27, 1)).toEqual(['BinnacleBackupNotVerified']);
    expect(firing(1, 51)).toEqual(['BinnacleSecondaryBackupNotVerified']);
    expect(alertsOf(setupOf({})).map(({ needs }) => needs)).not.toContain('secondary');
  });
});
