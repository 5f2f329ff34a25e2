// With `helm upgrade`, live settings must not restart a member, and immutable fields must not
// change.
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { VERSION } from '../../node/src/operations/cluster-config/index.ts';
import type { KubernetesObject } from '../objects/index.ts';
import { CHART, helm, needsHelm, NOTES, RELEASE, template, type Values } from './testing/helm.ts';
import { upgradeOf } from './testing/live-cluster.ts';
import { configurations } from './testing/matrix.ts';
import { summaryOf } from './testing/summary.ts';

interface StatefulSetSpec {
  readonly replicas: number;
  readonly template: object;
  readonly volumeClaimTemplates: readonly [
    {
      readonly metadata: object;
      readonly spec: { readonly resources: { readonly requests: { readonly storage: string } } };
    },
  ];
}

function statefulSetIn(objects: readonly KubernetesObject[]): StatefulSetSpec {
  const found = objects.filter(({ kind }) => kind === 'StatefulSet');
  expect(found).toHaveLength(1);
  // The chart's own object, which the comparison checks.
  return found[0]!['spec'] as StatefulSetSpec;
}

const jobIn = (objects: readonly KubernetesObject[]): KubernetesObject =>
  objects.find(({ kind, metadata }) => kind === 'Job' && metadata.name.includes('-reconcile-'))!;

/** The immutable fields. */
function immutable(spec: StatefulSetSpec): object {
  const mutable = [
    ...['replicas', 'ordinals', 'template', 'updateStrategy', 'minReadySeconds'],
    'persistentVolumeClaimRetentionPolicy',
  ];
  return Object.fromEntries(Object.entries(spec).filter(([key]) => !mutable.includes(key)));
}

const storageOf = (objects: readonly KubernetesObject[]): string =>
  statefulSetIn(objects).volumeClaimTemplates[0].spec.resources.requests.storage;

const LIVE_CHANGES: readonly Values[] = [
  { members: 5 },
  { tls: { mode: 'plain' } },
  { tls: { mode: 'server' } },
  { tls: { caGeneration: 2 } },
  { tls: { certificateLifetimeDays: 30, extraSans: ['db.example.com'] } },
  { tls: { renewal: { schedule: '0 1 * * *' } } },
  { backup: { enabled: true } },
  { clients: { shop: { permissions: [{ prefix: '/shop/' }] } } },
  { backup: { enabled: true, destination: { kind: 's3', s3: { bucket: 'backups' } } } },
  { service: { type: 'NodePort' }, disruptionBudget: { enabled: false } },
  { networkPolicy: { enabled: false }, monitoring: { serviceMonitor: { enabled: true } } },
  { storage: { size: '20Gi', templateSize: '8Gi' } },
];

describe.concurrent('an upgrade', () => {
  it('leaves out the Roles of a disabled client, and of one whose namespace was deleted', async (test) => {
    needsHelm(test);
    const live = ['kube-system', 'shop', 'web'].map((name) => ({
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name, namespace: '', labels: {} },
    }));
    const client = (namespace: string, enabled = true) => ({
      namespace,
      enabled,
      permissions: [{ prefix: '/' }],
    });
    const clients = { bank: client('bank'), shop: client('shop'), web: client('web', false) };
    const roles = (await upgradeOf(live, { clients })).filter(({ metadata }) =>
      metadata.name.includes(':'),
    );
    expect(roles.map(({ metadata }) => metadata.namespace)).toEqual(['shop', 'shop']);
  });

  it.for(LIVE_CHANGES.map((values) => [values] as const))(
    'restarts no member for %j',
    async ([values], test) => {
      needsHelm(test);
      const before = statefulSetIn(await template({}));
      const after = statefulSetIn(await template(values));
      expect(after.template).toEqual(before.template);
      expect(immutable(after)).toEqual(immutable(before));
    },
  );

  it.for<Values>([
    { image: { tag: '9.9.9' } },
    { resources: { requests: { cpu: '2' } }, extraFlags: ['--heartbeat-interval=200'] },
    { placement: { topologyKey: 'zone', priorityClassName: 'high' } },
    { autoCompaction: { mode: 'revision', retention: 5 }, storage: { quota: '1GiB' } },
    { commonLabels: { team: 'storage' } },
  ])('leaves what Kubernetes never lets change alone: %j', async (values, test) => {
    needsHelm(test);
    const before = statefulSetIn(await template({}));
    const after = statefulSetIn(await template(values));
    expect(after.template).not.toEqual(before.template);
    expect(immutable(after)).toEqual(immutable(before));
  });

  it('of only the chart version changes no pod', async (test) => {
    needsHelm(test);
    const { template: pods, volumeClaimTemplates } = statefulSetIn(await template({}));
    const text = JSON.stringify([pods, volumeClaimTemplates]);
    expect(text).not.toMatch(/helm\.sh|app\.kubernetes\.io\/(version|managed-by)/);
  });

  it.for<Values>([
    ...LIVE_CHANGES.slice(0, 5),
    { image: { tag: '9.9.9' } },
    { image: { pullSecrets: ['login'] } },
    { placement: { nodeSelector: { disktype: 'ssd' } } },
    { commonLabels: { team: 'storage' } },
    { resources: { requests: { cpu: '2' } } },
  ])('runs the reconciler anew for %j', async (values, test) => {
    needsHelm(test);
    const before = jobIn(await template({})).metadata.name;
    expect(jobIn(await template(values)).metadata.name).not.toBe(before);
  });

  it('does not run it for unrelated changes', async (test) => {
    needsHelm(test);
    const before = jobIn(await template({})).metadata.name;
    const values = { service: { type: 'NodePort' } };
    expect(jobIn(await template(values)).metadata.name).toBe(before);
  });

  it('never changes a Job, which is immutable', async (test) => {
    needsHelm(test);
    const specs = new Map<string, string>();
    const some = configurations().filter((_, index) => index % 5 === 0);
    for (const [, values] of some)
      for (const { kind, metadata, spec } of await template(values)) {
        if (kind !== 'Job') continue;
        const text = JSON.stringify(spec);
        expect(specs.get(metadata.name) ?? text).toBe(text);
        specs.set(metadata.name, text);
      }
    expect(specs.size).toBeGreaterThan(5);
  });
});

describe.concurrent('volume expansion', () => {
  const live = async (values: Values): Promise<KubernetesObject> =>
    (await template(values)).find(({ kind }) => kind === 'StatefulSet')!;

  it('keeps the existing claim template, and passes the size to the reconcile Job', async (test) => {
    needsHelm(test);
    const installed = await live({ storage: { size: '8Gi', class: 'fast' } });
    const objects = await upgradeOf([installed], { storage: { size: '20Gi', class: 'fast' } });
    expect(immutable(statefulSetIn(objects))).toEqual(
      immutable(installed['spec'] as StatefulSetSpec),
    );
    expect(summaryOf(objects).kit.storage).toEqual({
      class: 'fast',
      size: '20Gi',
      generation: 1,
      labels: {},
      annotations: {},
    });
  });

  it('keeps the class, too, when the values or the defaults name another', async (test) => {
    needsHelm(test);
    const installed = await live({});
    const objects = await upgradeOf([installed], { global: { defaultStorageClass: 'new' } });
    expect(immutable(statefulSetIn(objects))).toEqual(
      immutable(installed['spec'] as StatefulSetSpec),
    );
  });

  it('keeps the annotations of the template, too, where it has none', async (test) => {
    needsHelm(test);
    const installed = await live({});
    const [claim] = (installed['spec'] as StatefulSetSpec).volumeClaimTemplates;
    const { metadata } = claim;
    expect(metadata).toHaveProperty('annotations');
    Reflect.deleteProperty(metadata, 'annotations');
    const objects = await upgradeOf([installed], {});
    expect(immutable(statefulSetIn(objects))).toEqual(
      immutable(installed['spec'] as StatefulSetSpec),
    );
  });

  it('uses storage.templateSize when lookups are unavailable', async (test) => {
    needsHelm(test);
    const objects = await template({ storage: { size: '20Gi', templateSize: '8Gi' } });
    expect(storageOf(objects)).toBe('8Gi');
  });

  it('is rejected if it would shrink, or if templateSize does not match', async (test) => {
    needsHelm(test);
    const installed = await live({ storage: { size: '20Gi' } });
    await expect(upgradeOf([installed], { storage: { size: '8Gi' } })).rejects.toThrow(
      'volumes cannot shrink',
    );
    await expect(
      upgradeOf([installed], { storage: { size: '30Gi', templateSize: '10Gi' } }),
    ).rejects.toThrow('storage.templateSize: must be 20Gi');
    const same = await upgradeOf([installed], {
      storage: { size: '30Gi', templateSize: '20480Mi' },
    });
    expect(storageOf(same)).toBe('20480Mi');
  });
});

it('to the next version uses its image', async (test) => {
  needsHelm(test);
  const directory = mkdtempSync(join(tmpdir(), 'binnacle-next-'));
  try {
    cpSync(CHART, directory, { recursive: true });
    const file = join(directory, 'Chart.yaml');
    writeFileSync(file, readFileSync(file, 'utf8').replaceAll(VERSION, '99.0.0'));
    expect(await helm(['template', 'x', directory])).toContain(
      'image: "localhost/binnacle:99.0.0"',
    );
  } finally {
    rmSync(directory, { recursive: true });
  }
});

describe('a change that would abandon the data', () => {
  /** The StatefulSet as Helm marks it for release RELEASE. */
  const installed = async (values: Values, release = RELEASE): Promise<KubernetesObject> => {
    const found = (await template(values)).find(({ kind }) => kind === 'StatefulSet')!;
    const annotations = { 'meta.helm.sh/release-name': release };
    return { ...found, metadata: { ...found.metadata, annotations } };
  };

  it.for<Values>([{ name: 'other' }, { fullnameOverride: 'other' }, {}])(
    'is refused for the name, which it names: %j',
    async (values, test) => {
      needsHelm(test);
      const live = await installed({ fullnameOverride: 'store-binnacle' });
      await expect(upgradeOf([live], values)).rejects.toThrow(
        /rename the cluster from store-binnacle to .* fullnameOverride=store-binnacle/,
      );
    },
  );

  it('is allowed if the other cluster belongs to another release', async (test) => {
    needsHelm(test);
    const live = await installed({ fullnameOverride: 'other' }, 'other');
    expect(statefulSetIn(await upgradeOf([live], {})).replicas).toBe(3);
  });

  it('keeps the claim template when the storage class changes', async (test) => {
    needsHelm(test);
    const live = await installed({});
    const claim: KubernetesObject = {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name: 'data-binnacle-0', namespace: 'shop', labels: {} },
      spec: { storageClassName: 'usual' },
    };
    for (const storage of [{ class: 'fast' }, { class: 'fast', size: '5Gi', generation: 2 }]) {
      const objects = await upgradeOf([live, claim], { storage });
      expect(immutable(statefulSetIn(objects))).toEqual(immutable(live['spec'] as StatefulSetSpec));
    }
    await expect(upgradeOf([live], { storage: { templateClass: 'fast' } })).rejects.toThrow(
      'storage.templateClass: must be ""',
    );
  });
});

it('switching between persistent and ephemeral storage is rejected', async (test) => {
  needsHelm(test);
  for (const ephemeral of [true, false]) {
    const set = (await template({ storage: { ephemeral: !ephemeral } })).find(
      ({ kind }) => kind === 'StatefulSet',
    )!;
    await expect(upgradeOf([set], { storage: { ephemeral } })).rejects.toThrow(
      `storage.ephemeral: is ${ephemeral}, but the members`,
    );
    await upgradeOf([set], { storage: { ephemeral: !ephemeral } });
  }
});

describe('the backup volume', () => {
  const claimIn = (objects: readonly KubernetesObject[]): KubernetesObject =>
    objects.find(({ kind }) => kind === 'PersistentVolumeClaim')!;
  const ownedByRelease = (claim: KubernetesObject): KubernetesObject => ({
    ...claim,
    metadata: { ...claim.metadata, annotations: { 'meta.helm.sh/release-name': RELEASE } },
  });
  const backupOn = (volume: Values): Values => ({
    backup: { enabled: true, destination: { volume } },
  });

  it.for<Values>([{ class: 'slow' }, {}])(
    'keeps the class that it was made with, for Kubernetes lets no claim change it: %j',
    async (volume, test) => {
      needsHelm(test);
      const claim = ownedByRelease(claimIn(await template(backupOn(volume))));
      for (const other of [{ class: 'fast' }, {}]) {
        const global = { defaultStorageClass: 'usual' };
        const values = { ...backupOn(other), global, extraDeploy: [NOTES] };
        const objects = await upgradeOf([claim], values);
        expect(claimIn(objects)['spec']).toEqual(claim['spec']);
        const isTold = JSON.stringify(objects).includes('volume.class: fast is ignored');
        expect(isTold).toBe('class' in other);
      }
    },
  );

  it('grows, and does not shrink, where the release owns it', async (test) => {
    needsHelm(test);
    const claim = ownedByRelease(claimIn(await template(backupOn({}))));
    const objects = await upgradeOf([claim], backupOn({ size: '20Gi' }));
    expect(claimIn(objects)['spec']).toMatchObject({
      resources: { requests: { storage: '20Gi' } },
    });
    const smaller = await upgradeOf([claim], backupOn({ size: '1Gi' }));
    expect(claimIn(smaller)['spec']).toEqual(claim['spec']);
  });

  it('is left to the reconcile Job in a new release, so that no rollback shrinks it', async (test) => {
    needsHelm(test);
    const objects = await upgradeOf([], backupOn({ size: '20Gi', class: 'slow' }));
    expect(claimIn(objects)).toBeUndefined();
    expect(summaryOf(objects).kit.backup?.claim).toEqual({ size: '20Gi', storageClass: 'slow' });
  });
});

describe.concurrent('memory', () => {
  const storage = { size: '40Gi', quota: '8GiB' };
  const explicit = { requests: { memory: '256Mi' }, limits: { memory: '2Gi' } };
  const setIn = (objects: readonly KubernetesObject[]): KubernetesObject =>
    objects.find(({ kind }) => kind === 'StatefulSet')!;
  const memoryOf = (objects: readonly KubernetesObject[]): string[] =>
    [...JSON.stringify(setIn(objects)).matchAll(/"memory":"(\w+)"/g)].map((match) => match[1]!);

  it('grows with the quota unless it is set', async (test) => {
    needsHelm(test);
    const installed = await template({ storage });
    expect(memoryOf(installed)).toEqual(['4Gi', '512Mi']);
    const upgraded = await upgradeOf([setIn(installed)], { storage, resources: explicit });
    expect(memoryOf(upgraded)).toEqual(['2Gi', '256Mi']);
  });
});
