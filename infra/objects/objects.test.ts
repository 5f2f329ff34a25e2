import { describe, expect, it } from 'vitest';
import { parseKitFile } from '../../node/src/operations/cluster-config/kit-reader.ts';
import {
  clusterSchema,
  type ClusterConfigInput,
  VERSION,
} from '../../node/src/operations/cluster-config/index.ts';
import { clusterObjects, type JsonObject, type KubernetesObject } from './index.ts';
import { canonicalJson } from './kit-json.ts';

const DEPLOYMENT = { namespace: 'shop', managedBy: 'Pulumi' } as const;
const S3: ClusterConfigInput['backup'] = {
  enabled: true,
  destination: { kind: 's3', s3: { bucket: 'backups', credentialsSecret: 's3-keys' } },
};

const render = (input: ClusterConfigInput = {}): KubernetesObject[] =>
  clusterObjects(clusterSchema.parse(input), DEPLOYMENT);

function only(objects: readonly KubernetesObject[], kind: string, suffix = ''): KubernetesObject {
  const found = objects.filter(
    (each) => each.kind === kind && each.metadata.name === `binnacle${suffix}`,
  );
  expect(found, `${kind} binnacle${suffix}`).toHaveLength(1);
  return found[0]!;
}

const listOf = (objects: readonly KubernetesObject[]): string[] =>
  objects.map((each) => `${each.kind} ${each.metadata.name}`);

interface PodSpec {
  readonly securityContext: JsonObject;
  readonly serviceAccountName: string;
  readonly containers: readonly {
    readonly image: string;
    readonly args: readonly string[];
    readonly env: readonly { readonly name: string; readonly value?: string }[];
    readonly securityContext: JsonObject;
    readonly resources: JsonObject;
    readonly volumeMounts: readonly { readonly name: string; readonly mountPath: string }[];
  }[];
  readonly volumes: readonly JsonObject[];
}

interface PodOwner {
  readonly template?: { readonly spec: PodSpec };
  readonly jobTemplate?: { readonly spec: { readonly template: { readonly spec: PodSpec } } };
}

function podOf(object: KubernetesObject): PodSpec | undefined {
  const spec = object['spec'] as PodOwner | undefined; // as objects/ makes it
  return spec?.template?.spec ?? spec?.jobTemplate?.spec.template.spec;
}

describe('the objects', () => {
  it('are those of three members under mTLS by default', () => {
    expect(listOf(render())).toEqual([
      ...['ServiceAccount binnacle', 'Role binnacle', 'RoleBinding binnacle'],
      ...['ConfigMap binnacle-config', 'Service binnacle-headless', 'NetworkPolicy binnacle'],
      ...['PodDisruptionBudget binnacle', 'StatefulSet binnacle'],
      expect.stringMatching(/^Deployment binnacle-rollout-[0-9a-f]{8}$/),
      'Service binnacle',
      'ServiceAccount binnacle-reconcile',
      ...['Role binnacle-reconcile', 'RoleBinding binnacle-reconcile'],
      'Deployment binnacle-reconciler',
      expect.stringMatching(/^Job binnacle-reconcile-[0-9a-f]{8}$/),
      'CronJob binnacle-reconcile',
    ]);
  });

  it.each<[string, ClusterConfigInput, string[]]>([
    [
      'backups on a volume',
      { backup: { enabled: true } },
      ['PersistentVolumeClaim binnacle-backup', 'CronJob binnacle-backup'],
    ],
    ['backups in a bucket', { backup: S3 }, ['CronJob binnacle-backup', 'Role binnacle-backup']],
    [
      'monitoring',
      { monitoring: { serviceMonitor: { enabled: true } } },
      ['ServiceMonitor binnacle', 'PrometheusRule binnacle', 'ConfigMap binnacle-dashboard'],
    ],
    [
      'cert-manager',
      { tls: { issuer: 'cert-manager' } },
      ['Issuer binnacle-ca', 'Certificate binnacle-ca', 'Certificate binnacle-peer-tls'],
    ],
  ])('grow by %s', (_, input, expected) => {
    const added = listOf(render(input)).filter((each) => !listOf(render()).includes(each));
    expect(added).toEqual(expect.arrayContaining(expected));
  });

  it.each<[string, ClusterConfigInput, string]>([
    ['no policy', { networkPolicy: { enabled: false } }, 'NetworkPolicy binnacle'],
    ['no budget', { disruptionBudget: { enabled: false } }, 'PodDisruptionBudget binnacle'],
  ])('are fewer with %s', (_, input, gone) => {
    expect(listOf(render(input))).not.toContain(gone);
  });

  it('protect volumes from Argo CD’s label-based pruning', () => {
    const objects = render({ backup: { enabled: true } });
    const [members] = (
      only(objects, 'StatefulSet')['spec'] as {
        volumeClaimTemplates: [KubernetesObject];
      }
    ).volumeClaimTemplates;
    for (const { metadata } of [members, only(objects, 'PersistentVolumeClaim', '-backup')])
      expect(metadata.annotations).toMatchObject({
        'argocd.argoproj.io/sync-options': 'Prune=false,Delete=false',
      });
  });

  it('select scrape targets by name, since Argo CD may change the instance label', () => {
    const monitor = only(
      render({ monitoring: { serviceMonitor: { enabled: true } } }),
      'ServiceMonitor',
    );
    expect(JSON.stringify(monitor['spec'])).not.toContain('app.kubernetes.io/instance');
    expect(monitor['spec']).toMatchObject({
      endpoints: [
        {
          relabelings: [
            { action: 'keep', regex: 'binnacle-headless' },
            { targetLabel: 'job', replacement: 'binnacle' },
          ],
        },
      ],
    });
  });

  it('mount the backup volume immediately, for tools that wait until it is bound', () => {
    const jobs = (backup: ClusterConfigInput['backup']) =>
      render({ backup }).filter(({ kind }) => kind === 'Job');
    const mounting = jobs({ enabled: true }).filter((job) =>
      JSON.stringify(job).includes('"claimName":"binnacle-backup"'),
    );
    expect(mounting).toHaveLength(1);
    expect(jobs(S3)).toHaveLength(1);
  });

  it('create no claim when the backups already have a destination', () => {
    const named = { destination: { volume: { existingClaim: 'nas' } } };
    const objects = render({ backup: { enabled: true, ...named } });
    expect(listOf(objects)).not.toContain('PersistentVolumeClaim binnacle-backup');
    expect(JSON.stringify(only(objects, 'CronJob', '-backup'))).toContain('"claimName":"nas"');
    expect(listOf(render({ backup: S3 }))).not.toContain('PersistentVolumeClaim binnacle-backup');
  });

  it('share a namespace and labels, and have unique names', () => {
    const objects = render({ backup: { enabled: true }, tls: { issuer: 'cert-manager' } });
    for (const { metadata } of objects) {
      expect(metadata.namespace).toBe('shop');
      expect(metadata.labels).toMatchObject({
        'app.kubernetes.io/name': 'binnacle',
        'app.kubernetes.io/instance': 'binnacle',
        'app.kubernetes.io/managed-by': 'Pulumi',
        'app.kubernetes.io/part-of': 'binnacle',
      });
    }
    expect(new Set(listOf(objects)).size).toBe(objects.length);
  });

  it('contain no undefined or empty values, which the API server would drop', () => {
    const empty: string[] = [];
    const look = (value: unknown, path: string): void => {
      if (value === undefined) empty.push(path);
      if (typeof value !== 'object' || value === null) return;
      const isMeant = /emptyDir$|selfSigned$/.test(path);
      if (Object.keys(value).length === 0 && !isMeant) empty.push(path);
      for (const [key, each] of Object.entries(value)) look(each, `${path}.${key}`);
    };
    for (const each of render({ backup: { enabled: true } })) look(each, each.kind);
    expect(empty).toEqual([]);
  });
});

describe('pods', () => {
  const pods = (input: ClusterConfigInput) =>
    render(input).flatMap((each) => {
      const pod = podOf(each);
      // The rollout gate's pod never runs.
      return pod === undefined || each.kind === 'Deployment' ? [] : [pod];
    });

  it('request enough ephemeral storage for a database that is stored on the node', () => {
    type Disk = { readonly requests: object; readonly limits: object };
    const diskOf = (input: ClusterConfigInput, kind: string, name: string) => {
      const { requests, limits } = podOf(only(render(input), kind, name))!.containers[0]!
        .resources as Disk;
      return JSON.stringify([requests, limits]).match(/"ephemeral-storage":"\w+"/g) ?? [];
    };
    const room = '"ephemeral-storage":"2560Mi"';
    const backup = { enabled: true };
    expect(diskOf({ backup }, 'CronJob', '-backup')).toEqual([room, room]);
    // The members' limit is too low for a backup.
    const resources = { limits: { 'ephemeral-storage': '1Gi' } };
    expect(diskOf({ backup, resources }, 'CronJob', '-backup')).toEqual([room, room]);
    expect(diskOf({ backup }, 'StatefulSet', '')).toEqual([]);
    expect(diskOf({ storage: { ephemeral: true } }, 'StatefulSet', '')).toEqual([
      room,
      '"ephemeral-storage":"8Gi"',
    ]);
  });

  it('get more memory and time for a larger quota, unless the memory is set', () => {
    const sized = (quota: string, resources = {}) => {
      const storage = { quota, size: '200Gi' };
      const objects = render({ storage, resources, backup: { enabled: true } });
      const member = podOf(only(objects, 'StatefulSet', ''))!.containers[0]!;
      const backup = JSON.stringify(only(objects, 'CronJob', '-backup'));
      const memory = JSON.stringify(member.resources).match(/(?<="memory":")\w+/g);
      expect(backup.match(/(?<="memory":")\w+/g)).toEqual(memory);
      const failures = /"failureThreshold":(\d+)/.exec(JSON.stringify(member))![1];
      return [...memory!, failures, /"activeDeadlineSeconds":(\d+)/.exec(backup)![1]].join(' ');
    };
    expect(sized('4GiB')).toBe('256Mi 2Gi 900 21600');
    expect(sized('30GiB')).toBe('2048Mi 16Gi 7200 43200');
    expect(sized('30GiB', { limits: { memory: '1Gi' } })).toBe('1Gi 1Gi 7200 43200');
    expect(sized('30GiB', { requests: { memory: '1Gi' } })).toBe('1Gi 16Gi 7200 43200');
    expect(sized('30GiB', { limits: { memory: '' } })).toBe('2048Mi 7200 43200');
  });

  it('meet the restricted profile, with their own ServiceAccount', () => {
    const all = pods({ backup: { enabled: true } });
    expect(all).toHaveLength(5);
    for (const pod of all) {
      expect(pod.securityContext).toMatchObject({
        runAsNonRoot: true,
        runAsUser: 65_532,
        fsGroup: 65_532,
        seccompProfile: { type: 'RuntimeDefault' },
      });
      expect(pod.containers[0]!.securityContext).toEqual({
        allowPrivilegeEscalation: false,
        capabilities: { drop: ['ALL'] },
        readOnlyRootFilesystem: true,
      });
      expect(pod.serviceAccountName).toMatch(/^binnacle(-reconcile|-backup)?$/);
    }
  });

  it('can leave the user and group IDs to the platform', () => {
    for (const pod of pods({ backup: { enabled: true }, podSecurityContext: { fixedUser: false } }))
      expect(pod.securityContext).toEqual({
        fsGroupChangePolicy: 'OnRootMismatch',
        runAsNonRoot: true,
        seccompProfile: { type: 'RuntimeDefault' },
      });
  });

  it('run the configured image, preferring a digest to a tag', () => {
    const digest = `sha256:${'ab'.repeat(32)}`;
    const registry = 'registry.example.com';
    const imagesOf = (image: ClusterConfigInput['image']) =>
      new Set(pods({ image, backup: S3 }).map((pod) => pod.containers[0]!.image));
    expect(imagesOf({})).toEqual(new Set([`localhost/binnacle:${VERSION}`]));
    expect(imagesOf({ registry, tag: '2' })).toEqual(new Set([`${registry}/binnacle:2`]));
    expect(imagesOf({ registry, digest })).toEqual(new Set([`${registry}/binnacle@${digest}`]));
    expect(imagesOf({ registry: '' })).toEqual(new Set([`binnacle:${VERSION}`]));
  });

  it('mount exactly the volumes that they declare', () => {
    for (const pod of pods({ backup: { enabled: true, encryption: { secret: 'key' } } })) {
      const claims = pod.containers[0]!.args.includes('--discovery-mode=kubernetes')
        ? ['data']
        : [];
      const volumes = [...pod.volumes.map((each) => each['name']), ...claims];
      const mounts = pod.containers[0]!.volumeMounts.map((each) => each.name);
      expect(mounts.toSorted()).toEqual(volumes.toSorted());
    }
  });

  it('all get the limits that a ResourceQuota requires, once they are set', () => {
    const resources = { limits: { cpu: '1' } };
    const all = pods({ backup: { enabled: true }, resources, reconcile: { resources } });
    for (const pod of all)
      expect(pod.containers[0]!.resources).toMatchObject({
        limits: { cpu: '1', memory: expect.any(String) as string },
      });
  });

  it('take placement and pull secrets', () => {
    const placement = {
      nodeSelector: { disk: 'ssd' },
      tolerations: [{ key: 'db', operator: 'Exists' as const }],
      affinity: { nodeAffinity: {} },
      priorityClassName: 'high',
      whenUnsatisfiable: 'DoNotSchedule' as const,
      topologyKey: 'topology.kubernetes.io/zone',
    };
    const objects = render({ placement, image: { pullSecrets: ['login'] } });
    expect(podOf(only(objects, 'StatefulSet'))).toMatchObject({
      nodeSelector: { disk: 'ssd' },
      tolerations: [{ key: 'db', operator: 'Exists' }],
      affinity: { nodeAffinity: {} },
      priorityClassName: 'high',
      imagePullSecrets: [{ name: 'login' }],
      topologySpreadConstraints: [
        {
          topologyKey: 'topology.kubernetes.io/zone',
          whenUnsatisfiable: 'DoNotSchedule',
          minDomains: 3,
        },
        { topologyKey: 'kubernetes.io/hostname', whenUnsatisfiable: 'ScheduleAnyway' },
      ],
    });
  });
});

describe('the StatefulSet', () => {
  const specOf = (input: ClusterConfigInput) => {
    const spec = only(render(input), 'StatefulSet')['spec'];
    return spec as { replicas: number; template: object; volumeClaimTemplates: object[] };
  };

  it.each<[string, ClusterConfigInput]>([
    ['the number of members', { members: 5 }],
    ['the TLS mode', { tls: { mode: 'plain' } }],
    ['a new CA', { tls: { caGeneration: 2, certificateLifetimeDays: 30, extraSans: ['a.b'] } }],
    ['the issuer', { tls: { issuer: 'cert-manager' } }],
    ['backups', { backup: S3 }],
    ['a volume that grows', { storage: { size: '16Gi', templateSize: '8Gi' } }],
    ['a budget', { disruptionBudget: { maxUnavailable: 0 } }],
    ['rollouts', { rollout: { proofSeconds: 0, startTimeoutSeconds: 600, partition: 2 } }],
    ['monitoring', { monitoring: { serviceMonitor: { enabled: true } } }],
    ['who connects', { networkPolicy: { clients: [{ podSelector: {} }] } }],
  ])('restarts nobody for %s', (_, input) => {
    expect(specOf(input).template).toEqual(specOf({}).template);
    expect(specOf(input).volumeClaimTemplates).toEqual(specOf({}).volumeClaimTemplates);
  });

  it('is selected by each Service in another way, as AKS Automatic requires', () => {
    const services = render({ memberServices: { enabled: true } }).filter(
      ({ kind }) => kind === 'Service',
    );
    const selectors = services.map(({ spec }) => (spec as { selector: JsonObject }).selector);
    expect(new Set(selectors.map(canonicalJson)).size).toBe(services.length);
    for (const selector of selectors.slice(0, 2))
      expect(specOf({}).template).toMatchObject({ metadata: { labels: selector } });
  });

  it('lets the controller replace no pod, and names a gate that is new for each template', () => {
    const gateOf = (input: ClusterConfigInput) => {
      const objects = render(input);
      const { metadata, spec } = only(objects, 'StatefulSet');
      const gate = objects.find(({ kind }) => kind === 'Deployment')!.metadata.name;
      expect(spec).toMatchObject({ updateStrategy: { rollingUpdate: { partition: 1000 } } });
      expect(metadata.annotations).toMatchObject({ 'binnacle.dev/rollout-gate': gate });
      return gate;
    };
    expect(gateOf({ members: 5 })).toBe(gateOf({}));
    expect(gateOf({ extraFlags: ['--log-level=debug'] })).not.toBe(gateOf({}));
    expect(gateOf({ rollout: { proofSeconds: 60 } })).toBe(gateOf({}));
    expect(new Set([0, 1, 2].map((partition) => gateOf({ rollout: { partition } }))).size).toBe(3);
  });

  it('has the rollout settings as annotations, unless they have their defaults', () => {
    const annotationsOf = (input: ClusterConfigInput) =>
      only(render(input), 'StatefulSet').metadata.annotations ?? {};
    const expected = {
      'binnacle.dev/proof-seconds': '0',
      'binnacle.dev/start-timeout-seconds': '600',
      'binnacle.dev/partition': '2',
    };
    const rollout = { proofSeconds: 0, startTimeoutSeconds: 600, partition: 2 };
    expect(annotationsOf({ rollout })).toMatchObject(expected);
    expect(Object.keys(annotationsOf({})).filter((key) => key in expected)).toEqual([]);
  });

  it('passes settings of the store as flags', () => {
    const pod = podOf(
      only(
        render({
          storage: { quota: '4GiB' },
          autoCompaction: { mode: 'periodic', retention: '1h' },
          extraFlags: ['--heartbeat-interval=200'],
          tls: { clusterDomain: 'k8s.example' },
        }),
        'StatefulSet',
      ),
    )!;
    expect(pod.containers[0]!.args).toEqual(
      expect.arrayContaining([
        '--kubernetes-cluster-domain=k8s.example',
        '--quota-backend-bytes=4294967296',
        '--auto-compaction-mode=periodic',
        '--auto-compaction-retention=60m',
        '--heartbeat-interval=200',
      ]),
    );
  });

  it("mounts the job's certificates, never the user's Secrets", () => {
    const provided = { serverSecret: 's', peerSecret: 'binnacle-peer-tls', clientSecret: 'c' };
    const text = JSON.stringify(specOf({ tls: { issuer: 'provided', provided } }).template);
    const mounted = [...text.matchAll(/"secret":\{"name":"binnacle-([^"]+)"/g)];
    expect(mounted.map(([, name]) => name).join()).toBe('server-tls,peer-active,client-tls,login');
  });
});

describe('kit.json', () => {
  const kitFileOf = (input: ClusterConfigInput) => {
    const data = only(render(input), 'ConfigMap', '-config')['data'] as Record<string, string>;
    return parseKitFile(data['kit.json']!, 'kit.json');
  };

  it('is what the jobs read', () => {
    expect(kitFileOf({ members: 5, tls: { extraSans: ['a.example'] } })).toMatchObject({
      name: 'binnacle',
      namespace: 'shop',
      members: 5,
      tls: { mode: 'mutual', extraSans: ['a.example'], peerSecret: 'binnacle-peer-tls' },
      backup: null,
    });
    expect(kitFileOf({ backup: { ...S3, encryption: { secret: 'k' } } }).backup).toMatchObject({
      destination: { kind: 's3', bucket: 'backups', prefix: 'shop/binnacle/' },
      encryptionKeyFile: '/etc/binnacle/backup-key/key',
    });
    expect(kitFileOf({ backup: { enabled: true } }).backup?.destination).toEqual({
      kind: 'volume',
      path: '/backup',
    });
  });

  it('has sorted keys at every depth', () => {
    expect(canonicalJson({ b: [{ d: 1, c: null }], a: 'x' })).toBe(
      '{"a":"x","b":[{"c":null,"d":1}]}',
    );
  });

  it('determines the Job’s name, which changes with the configuration and image', () => {
    const jobOf = (input: ClusterConfigInput) =>
      listOf(render(input)).find((each) => each.startsWith('Job '));
    expect(jobOf({})).toBe(jobOf({ service: { type: 'NodePort' } }));
    const others = [{ members: 5 }, { tls: { caGeneration: 2 } }, { image: { tag: '2' } }];
    expect(new Set([{}, ...others].map(jobOf)).size).toBe(4);
  });
});

describe('rights', () => {
  const rulesOf = (input: ClusterConfigInput, suffix: string) =>
    (only(render(input), 'Role', suffix)['rules'] as JsonObject[]).map(
      ({ resources, resourceNames, verbs }) => ({ resources, resourceNames, verbs }),
    );

  it('are limited to named objects, except for create, list and kinds with generated names', () => {
    const generated = ['["events"]', '["jobs"]', '["controllerrevisions"]'];
    for (const suffix of ['', '-reconcile', '-backup'])
      for (const { resources, resourceNames, verbs } of rulesOf(
        { backup: { enabled: true } },
        suffix,
      ))
        if (resourceNames === undefined && !generated.includes(JSON.stringify(resources)))
          expect(['["create"]', '["list"]', '["list","watch"]']).toContain(JSON.stringify(verbs));
  });

  it('to certificates belong only to the reconcile Job, which cannot change those of the user', () => {
    const toSecrets = (suffix: string) =>
      rulesOf({ backup: S3 }, suffix).filter((one) => JSON.stringify(one).includes('secrets'));
    const progress = { resources: ['secrets'], resourceNames: ['binnacle-progress'] };
    expect(toSecrets('')).toEqual([{ ...progress, verbs: ['get', 'update'] }]);
    expect(toSecrets('-backup')).toEqual([{ ...progress, verbs: ['get'] }]);
    const provided = { serverSecret: 'mine', peerSecret: 'p', clientSecret: 'c' };
    const secrets = rulesOf({ tls: { issuer: 'provided', provided } }, '-reconcile').filter(
      (each) => JSON.stringify(each).includes('"mine"'),
    );
    expect(secrets.map((each) => each.verbs)).toEqual([['get', 'watch']]);
  });
});

describe('services and policies', () => {
  it('admit clients as configured', () => {
    const service = {
      type: 'LoadBalancer' as const,
      annotations: { 'lb.example/internal': 'true' },
      nodePort: 30_379,
      loadBalancerSourceRanges: ['10.0.0.0/8'],
    };
    expect(only(render({ service }), 'Service')).toMatchObject({
      metadata: { annotations: { 'lb.example/internal': 'true' } },
      spec: {
        type: 'LoadBalancer',
        ports: [{ name: 'client', port: 2379, nodePort: 30_379 }],
        loadBalancerSourceRanges: ['10.0.0.0/8'],
      },
    });
    const clients = [{ namespaceSelector: { matchLabels: { team: 'web' } } }];
    const policy = only(render({ networkPolicy: { clients } }), 'NetworkPolicy');
    const { ingress } = policy['spec'] as { ingress: { from?: JsonObject[] }[] };
    expect(ingress.map((each) => each.from?.length)).toEqual([1, 2, undefined]);
  });

  it('limit drains as configured', () => {
    const input = { members: 5, disruptionBudget: { maxUnavailable: 2 } };
    expect(only(render(input), 'PodDisruptionBudget')['spec']).toMatchObject({ maxUnavailable: 2 });
  });
});
