import * as pulumi from '@pulumi/pulumi';
import { describe, expect, it } from 'vitest';
import { configurations } from '../chart/testing/matrix.ts';
import { clusterSchema } from '../../node/src/operations/cluster-config/index.ts';
import { clusterObjects } from '../objects/index.ts';
import { STORAGE_LABEL } from './workarounds/existing.ts';
import { JOB_ANNOTATION } from './workarounds/job-name.ts';
import { BinnacleCluster, readClientCredentials, type BinnacleClusterArgs } from './index.ts';
import { capture, manifestOf, type Capture, type Registration } from './testing/capture.ts';

const PREFIX = 'urn:pulumi:test::binnacle::';

const run = (args: BinnacleClusterArgs, opts?: pulumi.ComponentResourceOptions) =>
  capture(() => {
    const { endpoint, memberEndpoints, clientSecretName } = new BinnacleCluster('db', args, opts);
    return { endpoint, memberEndpoints, clientSecretName };
  });

const objectsOf = ({ resources }: Capture): Registration[] =>
  resources.filter(({ isCustom, type }) => isCustom && !type.startsWith('pulumi:'));

function named({ resources }: Capture, name: string): Registration {
  const found = resources.filter((each) => each.name === name && each.isCustom);
  expect(found, name).toHaveLength(1);
  return found[0]!;
}

const nameOf = ({ inputs }: Registration): string => (inputs['metadata'] as { name: string }).name;

/** Those of the chart's tests that are the first to add or omit an object. */
function distinctConfigurations() {
  const keysOf = (input: object) =>
    clusterObjects(clusterSchema.parse({ ...input, name: 'x' }), {
      namespace: 'x',
      managedBy: 'Pulumi',
    }).map(({ kind, metadata }) => `${kind} ${metadata.name.replace(/-[0-9a-f]{8}$/, '')}`);
  const usual = keysOf({});
  const seen = new Set<string>();
  return configurations().filter(([, input]) => {
    const keys = keysOf(input);
    const before = seen.size;
    for (const key of keys) seen.add(key);
    for (const key of usual) if (!keys.includes(key)) seen.add(`no ${key}`);
    return seen.size > before;
  });
}

/**
 * The kind and the object's name, without the cluster's name, a hash or the end of a client Role's
 * name.
 */
function releasedName(resource: Registration, cluster: string): string {
  const kind = resource.type.split(':').at(-1)!;
  const word = kind.replaceAll(/(?<=[a-z])[A-Z]/g, '-$&').toLowerCase();
  return `db-${word}${nameOf(resource)
    .slice(cluster.length)
    .replace(/:.*|-[0-9a-f]{8}$/, '')}`;
}

/** An output that is unknown until deployment, like that of another resource. */
const later = <T>(value: T): Promise<T> =>
  new Promise((resolve) => setImmediate(() => resolve(value)));

const ALL: BinnacleClusterArgs = {
  backup: { enabled: true },
  monitoring: { serviceMonitor: { enabled: true } },
};

describe('BinnacleCluster', () => {
  it('needs no arguments', async () => {
    const { outputs } = await capture(() => {
      const { endpoint } = new BinnacleCluster('db');
      return { endpoint };
    });
    expect(outputs['endpoint']).toBe('https://binnacle.default.svc.cluster.local:2379');
  });

  it.each(distinctConfigurations())('registers the objects of the chart: %s', async (_, input) => {
    const args = input as BinnacleClusterArgs;
    const captured = await capture(() => {
      new BinnacleCluster('db', { ...args, namespace: 'shop', verifyImage: false });
    });
    const expected = clusterObjects(clusterSchema.parse(input), {
      namespace: 'shop',
      managedBy: 'Pulumi',
    });
    const keyed = (objects: readonly object[]) =>
      Object.fromEntries(
        objects.map((each) => {
          // All have them.
          const { kind, metadata } = each as { kind: string; metadata: { name: string } };
          return [`${kind} ${metadata.name}`, each];
        }),
      );
    const registered = objectsOf(captured).map((each) => withoutPulumiFields(manifestOf(each)));
    expect(keyed(registered)).toEqual(keyed(expected));
    const cluster = input.name ?? 'binnacle';
    for (const each of objectsOf(captured)) expect(each.name).toBe(releasedName(each, cluster));
  });

  it('uses resource names that later versions must keep or alias', async () => {
    const { resources } = await run({ ...ALL, tls: { issuer: 'cert-manager' } });
    const names = resources.map(({ urn }) => urn.slice(PREFIX.length).replace(/^.*\$/, ''));
    expect(names.toSorted()).toMatchInlineSnapshot(`
      [
        "binnacle:index:Backup::db",
        "binnacle:index:BinnacleCluster::db",
        "binnacle:index:Monitoring::db",
        "binnacle:index:Reconciler::db",
        "kubernetes:apps/v1:Deployment::db-deployment-bootstrap",
        "kubernetes:apps/v1:Deployment::db-deployment-reconciler",
        "kubernetes:apps/v1:Deployment::db-deployment-rollout",
        "kubernetes:apps/v1:StatefulSet::db-stateful-set",
        "kubernetes:batch/v1:CronJob::db-cron-job-backup",
        "kubernetes:batch/v1:CronJob::db-cron-job-reconcile",
        "kubernetes:batch/v1:Job::db-job-backup-bind",
        "kubernetes:batch/v1:Job::db-job-image",
        "kubernetes:batch/v1:Job::db-job-reconcile",
        "kubernetes:cert-manager.io/v1:Certificate::db-certificate-ca",
        "kubernetes:cert-manager.io/v1:Certificate::db-certificate-client-tls",
        "kubernetes:cert-manager.io/v1:Certificate::db-certificate-peer-tls",
        "kubernetes:cert-manager.io/v1:Certificate::db-certificate-probe-tls",
        "kubernetes:cert-manager.io/v1:Certificate::db-certificate-server-tls",
        "kubernetes:cert-manager.io/v1:Issuer::db-issuer-ca",
        "kubernetes:cert-manager.io/v1:Issuer::db-issuer-ca-selfsigned",
        "kubernetes:core/v1:ConfigMap::db-config-map-config",
        "kubernetes:core/v1:ConfigMap::db-config-map-dashboard",
        "kubernetes:core/v1:PersistentVolumeClaim::db-persistent-volume-claim-backup",
        "kubernetes:core/v1:Service::db-service",
        "kubernetes:core/v1:Service::db-service-headless",
        "kubernetes:core/v1:ServiceAccount::db-service-account",
        "kubernetes:core/v1:ServiceAccount::db-service-account-backup",
        "kubernetes:core/v1:ServiceAccount::db-service-account-reconcile",
        "kubernetes:monitoring.coreos.com/v1:PrometheusRule::db-prometheus-rule",
        "kubernetes:monitoring.coreos.com/v1:ServiceMonitor::db-service-monitor",
        "kubernetes:networking.k8s.io/v1:NetworkPolicy::db-network-policy",
        "kubernetes:policy/v1:PodDisruptionBudget::db-pod-disruption-budget",
        "kubernetes:rbac.authorization.k8s.io/v1:Role::db-role",
        "kubernetes:rbac.authorization.k8s.io/v1:Role::db-role-backup",
        "kubernetes:rbac.authorization.k8s.io/v1:Role::db-role-reconcile",
        "kubernetes:rbac.authorization.k8s.io/v1:RoleBinding::db-role-binding",
        "kubernetes:rbac.authorization.k8s.io/v1:RoleBinding::db-role-binding-backup",
        "kubernetes:rbac.authorization.k8s.io/v1:RoleBinding::db-role-binding-reconcile",
        "pulumi:pulumi:Stack::binnacle-test",
      ]
    `);
  });

  it('puts every resource below its component, whose outputs come last', async () => {
    const { resources, finished } = await run(ALL);
    for (const each of objectsOf({ resources } as Capture))
      expect(each.parent).toMatch(/binnacle:index:\w+::db$/);
    const components = resources.filter(({ isCustom }) => !isCustom).map(({ urn }) => urn);
    expect(finished.toSorted()).toEqual(components.toSorted());
    expect(components).toHaveLength(5); // with the stack
  });

  it('passes its provider to all children', async () => {
    const { resources } = await capture(() => {
      const { default: kubernetes } = kubernetesModule;
      const provider = new kubernetes.Provider('other', {});
      new BinnacleCluster('db', ALL, { provider });
    });
    const used = new Set(objectsOf({ resources } as Capture).map(({ provider }) => provider));
    expect([...used]).toEqual([expect.stringContaining('::other::')]);
  });
});

const kubernetesModule = await import('@pulumi/kubernetes');

/** Removes the labels and annotations that only the components set. */
function withoutPulumiFields(manifest: Record<string, unknown>): Record<string, unknown> {
  const isOwn = (key: string) =>
    key.startsWith('pulumi.com/') || key === STORAGE_LABEL || key === JOB_ANNOTATION;
  return JSON.parse(JSON.stringify(manifest), (key, value) => {
    const isEmptied = ['annotations', 'metadata'].includes(key) && Object.keys(value).length === 0;
    return isOwn(key) || isEmptied ? undefined : value;
  });
}

describe('dependencies', () => {
  const namesOf = (registration: Registration) =>
    registration.dependencies.map((urn) => urn.split('::').at(-1));

  it('let the members and the Job start concurrently, since each waits for the other', async () => {
    const captured = await run(ALL);
    const members = named(captured, 'db-stateful-set');
    const job = named(captured, 'db-job-reconcile');
    expect(namesOf(members)).not.toContain('db-job-reconcile');
    expect(namesOf(job)).not.toContain('db-stateful-set');
    expect(namesOf(members)).toEqual(
      expect.arrayContaining(['db-service-headless', 'db-role-binding', 'db-config-map-config']),
    );
    expect(namesOf(job)).toContain('db-role-binding-reconcile');
    expect(namesOf(named(captured, 'db-config-map-config'))).toEqual([
      'db-service-account',
      'db-job-image',
    ]);
  });

  it('make the client Service wait for the members, since Pulumi waits for its endpoints', async () => {
    expect(namesOf(named(await run({}), 'db-service'))).toEqual(['db-stateful-set']);
  });

  it('write each Role before its binding, which a tenant could not change otherwise', async () => {
    const bindings = objectsOf(await run(ALL)).filter(({ name }) => name.includes('-role-binding'));
    expect(bindings.length).toBeGreaterThan(2);
    for (const each of bindings) expect(namesOf(each)).toContain(each.name.replace('-binding', ''));
  });

  it('make the update wait for the rollout gate, which the members open', async () => {
    const gate = named(await run({}), 'db-deployment-rollout');
    expect(namesOf(gate)).toEqual(['db-stateful-set']);
    expect(JSON.stringify(gate.inputs)).toContain('pulumi.com/waitFor');
    expect(JSON.stringify(gate.inputs)).not.toContain('skipAwait');
  });

  it('are not property dependencies, so a replacement does not cascade', async () => {
    for (const { propertyDependencies } of objectsOf(await run(ALL)))
      for (const urns of Object.values(propertyDependencies)) expect(urns).toEqual([]);
  });

  it('allow reverting a failed update of an object with a hash in its name', async () => {
    const captured = await run(ALL);
    const hashed = objectsOf(captured).filter((each) => /-[0-9a-f]{8}$/.test(nameOf(each)));
    const kept = hashed.filter(({ deleteBeforeReplace }) => !deleteBeforeReplace);
    expect(kept.map(({ name }) => name)).toEqual(['db-job-reconcile']);
    const jobAt = async (generation: number) => {
      const outputsOf = (type: string) =>
        type.endsWith(':CronJob') ? { metadata: { generation } } : {};
      return nameOf(
        named(
          await capture(() => void new BinnacleCluster('db'), { outputsOf }),
          'db-job-reconcile',
        ),
      );
    };
    expect(new Set([await jobAt(1), await jobAt(2), await jobAt(3)]).size).toBe(3);
  });

  it('on other outputs order the resources, but do not cascade', async () => {
    const captured = await capture(() => {
      const bucket = new kubernetesModule.default.core.v1.ConfigMap('bucket', {
        metadata: { name: 'bucket', namespace: 'x' },
        data: { name: 'backups' },
      });
      const destination = {
        kind: 's3' as const,
        s3: { bucket: bucket.data.apply((data) => data['name']!) },
      };
      new BinnacleCluster('db', {
        backup: { enabled: true, continuous: true, destination },
        bootstrap: { from: { destination } },
      });
    });
    const dependents = objectsOf(captured)
      .filter(({ propertyDependencies }) =>
        Object.values(propertyDependencies)
          .flat()
          .some((urn) => urn.endsWith('::bucket')),
      )
      .map(({ name }) => name);
    expect(dependents).toEqual([]);
    expect(namesOf(named(captured, 'db-service-account'))).toEqual(['bucket']);
  });

  it.each(['endpoint', 'memberEndpoints', 'clientSecretName'] as const)(
    'make a user of %s wait for the members',
    async (output) => {
      const captured = await capture(() => {
        const data = { value: pulumi.jsonStringify(new BinnacleCluster('db')[output]) };
        new kubernetesModule.default.core.v1.ConfigMap('application', { data });
      });
      expect(namesOf(named(captured, 'application'))).toEqual(['db-service']);
    },
  );
});

describe('outputs as arguments', () => {
  it('give the same objects as plain values', async () => {
    const plain: BinnacleClusterArgs = {
      namespace: 'shop',
      members: 5,
      image: { tag: '9', registry: 'r.example' },
      tls: { extraSans: ['a.example', 'b.example'], caGeneration: 2 },
      service: { annotations: { a: 'b' } },
      backup: { enabled: true, destination: { volume: { size: '20Gi' } } },
      placement: { tolerations: [{ key: 'x', operator: 'Exists' }] },
    };
    const waiting: BinnacleClusterArgs = {
      namespace: later('shop'),
      members: later(5),
      image: { tag: later('9'), registry: 'r.example' },
      tls: { extraSans: ['a.example', later('b.example')], caGeneration: later(2) },
      service: { annotations: { a: later('b') } },
      backup: { enabled: true, destination: { volume: { size: later('20Gi') } } },
      placement: { tolerations: later([{ key: 'x', operator: 'Exists' as const }]) },
    };
    const inputsOf = async (args: BinnacleClusterArgs) =>
      Object.fromEntries(objectsOf(await run(args)).map(({ name, inputs }) => [name, inputs]));
    expect(await inputsOf(waiting)).toEqual(await inputsOf(plain));
  });

  it('are rejected if they resolve to invalid values', async () => {
    await expect(run({ members: later(0) })).rejects.toThrow('members: must be the number');
    const storage = { size: later('1Gi'), quota: '2GiB' };
    await expect(run({ storage })).rejects.toThrow('storage.quota: does not fit');
  });
});

describe('invalid arguments are rejected before anything is registered', () => {
  it.each<[string, BinnacleClusterArgs, string]>([
    ['members', { members: 10 }, 'members: must be the number of members'],
    ['a name', { name: 'No' }, 'name: must contain only lowercase'],
    ['a quota', { storage: { size: '1Gi', quota: '2GiB' } }, 'storage.quota: does not fit'],
    [
      'a bucket',
      { backup: { enabled: true, destination: { kind: 's3' } } },
      's3.bucket: is required',
    ],
    ['Secrets', { tls: { issuer: 'provided' } }, 'tls.provided.clientSecret: is required'],
    ['a budget', { disruptionBudget: { maxUnavailable: 2 } }, 'would allow loss of quorum'],
    ['a schedule', { backup: { schedule: 'often' } }, 'five fields'],
    ['a key', { nodes: 3 } as BinnacleClusterArgs, 'nodes: unknown key'],
  ])('%s', async (_, args, message) => {
    const seen: string[] = [];
    const captured = capture(() => {
      try {
        new BinnacleCluster('db', args);
      } catch (error) {
        seen.push((error as Error).message);
      }
    });
    expect((await captured).resources).toHaveLength(1); // the stack
    expect(seen.join()).toContain('Invalid cluster configuration');
    expect(seen.join()).toContain(message);
  });
});

describe('credentials', () => {
  const program = (args: BinnacleClusterArgs) => () => {
    const cluster = new BinnacleCluster('db', args);
    return { credentials: readClientCredentials('db-client', cluster) };
  };
  const read = () => ({
    data: { 'ca.crt': btoa('CA'), 'tls.crt': btoa('certificate'), 'tls.key': btoa('key') },
  });

  it('are read only when a program asks, and are secret', async () => {
    expect((await run({})).reads).toEqual([]);
    const secrets: boolean[] = [];
    const { reads } = await capture(
      async () => {
        const { credentials } = program({ namespace: 'shop' })();
        secrets.push(await pulumi.isSecret(credentials));
      },
      { read },
    );
    expect(reads).toEqual([{ type: 'kubernetes:core/v1:Secret', id: 'shop/binnacle-client-tls' }]);
    expect(secrets).toEqual([true]);
  });

  it('do not exist without TLS', async () => {
    await expect(capture(program({ tls: { mode: 'plain' } }), { read })).rejects.toThrow(
      'has no client Secret',
    );
  });
});

describe('endpoints', () => {
  it('have the scheme of the TLS mode, and one URL per member', async () => {
    const { outputs } = await run({ name: 'etcd', members: 2, tls: { mode: 'plain' } });
    expect(outputs).toEqual({
      endpoint: 'http://etcd.default.svc.cluster.local:2379',
      memberEndpoints: [
        'http://etcd-0.etcd-headless.default.svc.cluster.local:2379',
        'http://etcd-1.etcd-headless.default.svc.cluster.local:2379',
      ],
      clientSecretName: '',
    });
  });
});
