import { expect, test } from 'vitest';
import {
  checkKubernetesConfig,
  clusterSchema,
  type ClusterConfigInput,
} from '../../node/src/operations/cluster-config/index.ts';
import { networkPolicy } from './network-policy.ts';
import { archiveDeployment } from './recovery.ts';
import { memberTemplate, statefulSet } from './stateful-set.ts';
import type { ClusterSetup } from './types.ts';

const s3 = { bucket: 'backups', endpoint: 'http://s3:9000', credentialsSecret: 'writer' };
const backup = { enabled: true, continuous: true, destination: { kind: 's3', s3 } } as const;
const from = { destination: { kind: 'backup' }, cluster: 'east/db' } as const;

const setupOf = (input: ClusterConfigInput): ClusterSetup => ({
  config: clusterSchema.parse({ backup, ...input }),
  namespace: 'west',
  managedBy: 'Helm',
});

const problemsOf = (input: ClusterConfigInput) =>
  checkKubernetesConfig({ backup, ...input }, 'west').error?.issues.map(({ message }) => message);

test('neither a promotion nor a step-down restarts a member', () => {
  const template = memberTemplate(setupOf({ standby: { from } }));
  const promoted = setupOf({ standby: { from, promote: 'forced' } });
  const steppedDown = setupOf({ standby: { from, stepDownFor: 'east/db@1' } });
  expect([promoted, steppedDown].map(memberTemplate)).toEqual([template, template]);
  expect(statefulSet(promoted).metadata.annotations).toHaveProperty(
    ['binnacle.dev/promote'],
    'forced',
  );
  expect(JSON.stringify(archiveDeployment(steppedDown))).toContain('"--step-down-for=east/db@1"');
});

test("members read the source's prefix with the key of backup.encryption", () => {
  const encrypted = { ...backup, encryption: { secret: 'keys' } };
  const { spec } = memberTemplate(setupOf({ backup: encrypted, standby: { from } }));
  const variable = spec?.containers[0]?.env?.find(({ name }) => name === 'BINNACLE_STANDBY_FROM');
  expect(JSON.parse(variable?.value ?? '')).toMatchObject({
    destination: { kind: 's3', bucket: 'backups', prefix: 'east/db/' },
    cluster: 'east/db',
    encryptionKeyFile: '/etc/binnacle/standby-key/key',
  });
  expect(spec?.volumes).toContainEqual({
    name: 'standby-key',
    secret: expect.objectContaining({ secretName: 'keys' }),
  });
});

test('members that read another destination do not get the credentials of the backups', () => {
  const destination = { kind: 's3', s3: { bucket: 'east' } } as const;
  const template = memberTemplate(setupOf({ standby: { from: { destination } } }));
  expect(JSON.stringify(template)).not.toContain('writer');
});

test('members may reach the source where egress is restricted, and stay open elsewhere', () => {
  const specOf = (defaultDeny: boolean) =>
    networkPolicy(setupOf({ standby: { from }, networkPolicy: { enabled: true, defaultDeny } }))
      .spec;
  expect(specOf(true).egress).toContainEqual({
    ports: [443, 9000].map((port) => ({ port, protocol: 'TCP' })),
  });
  expect(specOf(false).policyTypes).toEqual(['Ingress']);
});

test('a standby may have the name of its source, but not its backups', () => {
  const twin = (prefix: string): ClusterConfigInput => ({
    standby: {
      from: { destination: { kind: 's3', s3: { ...s3, prefix } }, cluster: 'west/binnacle' },
    },
  });
  expect(problemsOf(twin('other-site'))).toBeUndefined();
  expect(problemsOf(twin('west/binnacle'))).toEqual([expect.stringContaining('own backups')]);
});
