// Updating an existing deployment must not lose, orphan or replace anything.
import kubernetes from '@pulumi/kubernetes';
import * as pulumi from '@pulumi/pulumi';
import { afterEach, describe, expect, it, vi } from 'vitest';
import {
  clusterSchema,
  type ClusterConfigInput,
} from '../../../node/src/operations/cluster-config/index.ts';
import { clusterObjects, type KubernetesObject } from '../../objects/index.ts';
import { BinnacleCluster, type BinnacleClusterArgs } from '../index.ts';
import { capture, type CaptureOptions } from '../testing/capture.ts';

const deploy = (args: BinnacleClusterArgs, options?: CaptureOptions) =>
  capture(() => void new BinnacleCluster('db', args), options);

describe('an existing cluster', () => {
  const ids = { 'db-service-account': 'shop/binnacle' };

  it.each<[string, BinnacleClusterArgs, string]>([
    ['another name', { name: 'store', namespace: 'shop' }, 'store in namespace shop'],
    ['another namespace', { namespace: 'web' }, 'binnacle in namespace web'],
    ['no namespace any more', {}, 'binnacle in namespace default'],
    ['another one by an output', { namespace: pulumi.output('web') }, 'in namespace web'],
  ])('is not left behind for %s', async (_, args, other) => {
    let made: readonly string[] = [];
    const captured = capture(
      () => void new BinnacleCluster('db', { ...args, backup: { enabled: true } }),
      { ids, onRegister: (names) => (made = names) },
    );
    const error = await captured.catch((thrown: unknown) => thrown);
    expect(String(error)).toContain('cluster binnacle in namespace shop. The change would abandon');
    expect(String(error)).toContain(other);
    expect(pulumi.RunError.isInstance(error)).toBe(true);
    expect(made).toEqual(['binnacle-test', 'db', 'db-service-account']);
  });

  it('stays in place', async () => {
    const { resources } = await deploy({ namespace: 'shop' }, { ids });
    const account = resources.find(({ name }) => name === 'db-service-account')!;
    expect(account.ignoreChanges).toContain('metadata.name');
    expect(resources.map(({ name }) => name)).toContain('db-stateful-set');
  });

  it.each<[string, boolean, object]>([
    ['volumes, which would be left behind', true, { volumeClaimTemplates: [{ spec: {} }] }],
    ['no volumes, and would find none', false, {}],
  ])('keeps its members as they are: they have %s', async (_, ephemeral, spec) => {
    const was = { outputsOf: (type: string) => (type.endsWith(':StatefulSet') ? { spec } : {}) };
    const error = await deploy({ storage: { ephemeral } }, { ...was, isPreview: true }).catch(
      (thrown: unknown) => thrown,
    );
    expect(String(error)).toContain(`storage.ephemeral: is ${ephemeral}, but the members`);
    expect(pulumi.RunError.isInstance(error)).toBe(true);
    await deploy({ storage: { ephemeral: !ephemeral } }, was);
  });

  describe('whose volumes have a class', () => {
    afterEach(() => vi.restoreAllMocks());

    const warnings = async (asked: string | undefined, is: string | undefined) => {
      const warn = vi.spyOn(pulumi.log, 'warn').mockReset().mockResolvedValue();
      const spec = {
        volumeClaimTemplates: [{ spec: is === undefined ? {} : { storageClassName: is } }],
      };
      await deploy(
        { storage: asked === undefined ? {} : { class: asked } },
        { outputsOf: (type) => (type.endsWith(':StatefulSet') ? { spec } : {}) },
      );
      return warn.mock.calls.map(([message]) => message);
    };

    it('gets a warning when the program requests another', async () => {
      expect(await warnings('fast', 'slow')).toEqual([
        expect.stringMatching(/^storage\.class: fast is ignored, .* use class slow/),
      ]);
      expect(await warnings('fast', undefined)).toEqual([expect.stringContaining('default class')]);
    });

    it('gets the same warning for the backup volume', async () => {
      const warn = vi.spyOn(pulumi.log, 'warn').mockResolvedValue();
      const backup = { enabled: true, destination: { volume: { class: 'fast' } } };
      await deploy(
        { backup },
        { outputsOf: (type) => (type.endsWith('Claim') ? { spec: {} } : {}) },
      );
      expect(warn.mock.calls.map(([message]) => message)).toEqual([
        expect.stringMatching(/^backup\.destination\.volume\.class: fast is ignored/),
      ]);
    });

    it('gets no warning when the class matches', async () => {
      expect(await warnings('slow', 'slow')).toEqual([]);
      expect(await warnings(undefined, 'slow')).toEqual([]);
    });
  });
});

describe('two components', () => {
  const both = (args: BinnacleClusterArgs, hasOwnProvider = false) =>
    capture(() => {
      new BinnacleCluster('orders', { namespace: 'db' });
      const opts = hasOwnProvider ? { provider: new kubernetes.Provider('other') } : {};
      new BinnacleCluster('payments', { namespace: 'db', ...args }, opts);
    });

  it.each([{}, { namespace: pulumi.output('db') }])('cannot share a cluster', async (args) => {
    await expect(both(args)).rejects.toThrow('orders and payments would both manage');
  });

  it('can differ in name, namespace or provider', async () => {
    for (const args of [[{ name: 'b' }], [{ namespace: 'b' }], [{}, true]] as const) {
      const { resources } = await both(args[0], args[1]);
      expect(resources.filter(({ type }) => type.endsWith(':StatefulSet'))).toHaveLength(2);
    }
  });
});

/** Immutable fields that are not ignored, so the provider would replace the object. */
const FIXED: Readonly<Record<string, readonly string[]>> = {
  StatefulSet: ['podManagementPolicy', 'revisionHistoryLimit', 'selector', 'serviceName'],
  PersistentVolumeClaim: ['selector'],
  Service: ['clusterIP'],
};

function fixedOf(input: ClusterConfigInput): Record<string, unknown> {
  const setup = {
    config: clusterSchema.parse(input),
    namespace: 'shop',
    managedBy: 'Pulumi',
  } as const;
  return Object.fromEntries(
    clusterObjects(setup.config, setup)
      .filter(({ kind }) => kind in FIXED)
      .map(({ kind, metadata, spec }: KubernetesObject) => [
        `${kind} ${metadata.name}`,
        FIXED[kind]!.map((field) => (spec as Record<string, unknown>)[field]),
      ]),
  );
}

const BACKUP = { backup: { enabled: true } };

it.each<[string, ClusterConfigInput]>([
  ['members', { members: 1 }],
  ['the image', { image: { tag: '2', pullSecrets: ['login'], pullPolicy: 'Always' } }],
  ['resources', { resources: { requests: { cpu: '1' }, limits: { memory: '4Gi' } } }],
  ['volumes', { storage: { quota: '1GiB', size: '16Gi', class: 'fast' } }],
  ['TLS off', { tls: { mode: 'plain' } }],
  ['certificates', { tls: { issuer: 'cert-manager', certificateLifetimeDays: 9 } }],
  ['a CA', { tls: { caGeneration: 2, extraSans: ['a.example'] } }],
  ['a domain', { tls: { clusterDomain: 'k8s.example' } }],
  ['a place', { placement: { nodeSelector: { a: 'b' }, topologyKey: 'zone' } }],
  ['a Service', { service: { type: 'NodePort', nodePort: 30_000 } }],
  ['flags', { extraFlags: ['--heartbeat-interval=200'] }],
])('a change of %s replaces neither members nor volumes', (_, changed) => {
  const before = fixedOf(BACKUP);
  expect(Object.keys(before)).toContain('StatefulSet binnacle');
  expect(fixedOf({ ...BACKUP, ...changed })).toEqual(before);
});
