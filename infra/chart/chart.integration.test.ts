// The chart's generated files, validation, conventions and release notes.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import {
  checkKubernetesConfig,
  clusterSchema,
  warningsOf,
  VERSION,
  type KitFile,
} from '../../node/src/operations/cluster-config/index.ts';
import { problemsOf } from '../../node/src/operations/cluster-config/problems.ts';
import type { KubernetesObject } from '../objects/index.ts';
import { imageOf } from '../objects/names.ts';
import { chartDefaults, generatedFiles } from './generated.ts';
import {
  CHART,
  helm,
  NAMESPACE,
  needsHelm,
  notes,
  validationError,
  template,
  type Values,
} from './testing/helm.ts';
import { ALL_CONFLICTS, valuesBreaking } from './testing/conflicts.ts';
import { CONTRADICTIONS, REFUSED } from './testing/invalid-values.ts';
import { parseKitFile } from '../../node/src/operations/cluster-config/kit-reader.ts';

const read = (path: string): string => readFileSync(join(CHART, path), 'utf8');

async function kitTlsOf(tls: unknown): Promise<KitFile['tls']> {
  const { data } = find(await template({ tls }), 'ConfigMap', 'binnacle-config');
  return parseKitFile((data as Record<string, string>)['kit.json']!, 'kit.json').tls;
}

describe('generated files', () => {
  const files = generatedFiles(read('README.md'));
  it.each(Object.keys(files))('%s is what npm run generate writes', (path) => {
    expect(read(path)).toBe(files[path]);
  });

  it('values.yaml has the defaults of the configuration and of the conventions', () => {
    const shown = read('values.yaml').replaceAll(/# (?=(?:members|size|quota|mode): \S+$)/gm, '');
    expect(parse(shown)).toEqual(chartDefaults());
  });
});

describe('helm lint', () => {
  it.for<Values>([
    {},
    { backup: { enabled: true }, monitoring: { serviceMonitor: { enabled: true } } },
  ])('has nothing against %j', async (values, test) => {
    needsHelm(test);
    const said = await helm(['lint', CHART, '--strict'], values);
    expect(said).toContain('0 chart(s) failed');
  });
});

describe.concurrent('invalid values', () => {
  it.for(
    [...CONTRADICTIONS, ...ALL_CONFLICTS.map(valuesBreaking)].map((values) => [values] as const),
  )('are rejected with the configuration’s message: %j', async ([values], test) => {
    needsHelm(test);
    const issues = checkKubernetesConfig(values, NAMESPACE).error?.issues ?? [];
    expect(issues).not.toEqual([]);
    const said = await validationError(values);
    for (const { path, message } of issues)
      expect(said).toContain(`${path.join('.')}: ${message.replace(/, such as [^,]*$/, '')}`);
  });

  it.for(REFUSED.map((values) => [values] as const))(
    'are rejected per key with the configuration’s message: %j',
    async ([values], test) => {
      needsHelm(test);
      const problems =
        checkKubernetesConfig(values).error?.issues.flatMap((each) => problemsOf(each)) ?? [];
      expect(problems).not.toEqual([]);
      const said = await validationError(values);
      for (const { at, message } of problems)
        expect(said).toContain(`${at.join('.')}: ${message.split('; remove it, or use')[0]}`);
    },
  );

  it('are rejected for chart-only keys', async (test) => {
    needsHelm(test);
    expect(await validationError({ fullnameOverride: 'Db' })).toContain(
      'must contain only lowercase letters',
    );
    expect(await validationError({ fullnameOverride: 'a'.repeat(41) })).toContain(
      'at most 40 characters',
    );
    expect(await validationError({ fullnameOverride: 'a', name: 'b' })).toContain(
      'remove one of them',
    );
    expect(await validationError({ extraDeploy: 'x' })).toContain(
      'extraDeploy: must be a list of Kubernetes objects',
    );
  });
});

it('values of Bitnami’s chart get migration advice', async (test) => {
  needsHelm(test);
  expect(await validationError({ replicaCount: 3 })).toContain(
    'docs/tasks/migrate-from-bitnami.md',
  );
  expect(await validationError({ membrs: 3 })).not.toContain('bitnami');
});

describe.concurrent('empty values', () => {
  const isFilled = (value: unknown): value is object =>
    typeof value === 'object' &&
    value !== null &&
    !Array.isArray(value) &&
    Object.keys(value).length > 0;
  const nothingIn = (value: unknown, name = ''): unknown =>
    isFilled(value) && !['requests', 'limits'].includes(name)
      ? Object.fromEntries(Object.entries(value).map(([key, each]) => [key, nothingIn(each, key)]))
      : null;

  it('mean the defaults, in the chart as in the configuration', async (test) => {
    needsHelm(test);
    const usual = await template({ renderJobs: false });
    const sections = Object.keys(chartDefaults()).map((key) => [key, null]);
    expect(await template(Object.fromEntries(sections) as Values)).toEqual(usual);
    expect(await template(nothingIn(chartDefaults()) as Values)).toEqual(usual);
  });

  it('remove a quantity when set to null', async (test) => {
    needsHelm(test);
    const values = { resources: { limits: { memory: null } } };
    const [, container] = /"resources":(\{.*?\}\})/.exec(
      JSON.stringify(find(await template(values), 'StatefulSet', 'binnacle')),
    )!;
    expect(JSON.parse(container!)).toEqual({ requests: { cpu: '100m', memory: '256Mi' } });
    expect(checkKubernetesConfig(values).data!.resources.limits.memory).toBe('');
  });

  it('may be those of a condition, unless it is false and nobody looked', async (test) => {
    needsHelm(test);
    expect(await template({ enabled: true })).toEqual(await template({}));
    expect(await validationError({ enabled: false })).toContain(
      'enabled: only applies when this chart is a dependency',
    );
  });
});

function find(objects: readonly KubernetesObject[], kind: string, name: string): KubernetesObject {
  const found = objects.find((each) => each.kind === kind && each.metadata.name === name);
  expect(found, `${kind} ${name}`).toBeDefined();
  return found!;
}

/**
 * Everything below `path`, flattened to text: for values that have to be somewhere in an object.
 */
const textOf = (objects: unknown): string => JSON.stringify(objects);

describe.concurrent('conventions', () => {
  it('names come from the release, the overrides or the `name` key', async (test) => {
    needsHelm(test);
    const nameOf = async (values: Values, release: string): Promise<string> => {
      const objects = await template(values, release);
      return objects.find(({ kind }) => kind === 'StatefulSet')!.metadata.name;
    };
    expect(await nameOf({}, 'binnacle')).toBe('binnacle');
    expect(await nameOf({}, 'my-binnacle')).toBe('my-binnacle');
    expect(await nameOf({}, 'shop')).toBe('shop-binnacle');
    expect(await nameOf({ nameOverride: 'db' }, 'shop')).toBe('shop-db');
    expect(await nameOf({ fullnameOverride: 'orders' }, 'shop')).toBe('orders');
    expect(await nameOf({ name: 'orders', local: { clientPort: 2379 } }, 'shop')).toBe('orders');
  });

  it('a name that looks like another YAML type stays a string', async (test) => {
    needsHelm(test);
    const objects = await template({ fullnameOverride: 'no', storage: { class: 'on' } });
    expect(find(objects, 'StatefulSet', 'no')).toBeDefined();
    expect(textOf(objects)).not.toMatch(/:(true|false|null),"namespace"/);
    expect(textOf(objects)).toContain('"storageClassName":"on"');
  });

  it('global values override the chart’s own', async (test) => {
    needsHelm(test);
    const objects = await template({
      global: {
        imageRegistry: 'mirror.example.com',
        imagePullSecrets: ['one', { name: 'two' }],
        defaultStorageClass: 'usual',
      },
      image: { pullSecrets: ['two', 'three'] },
      backup: { enabled: true, destination: { volume: { class: 'slow' } } },
    });
    const set = textOf(find(objects, 'StatefulSet', 'binnacle'));
    expect(set).toContain('"image":"mirror.example.com/binnacle:');
    expect(set).toContain('"imagePullSecrets":[{"name":"one"},{"name":"two"},{"name":"three"}]');
    expect(set).toContain('"storageClassName":"usual"');
    const claim = find(objects, 'PersistentVolumeClaim', 'binnacle-backup');
    expect(textOf(claim)).toContain('"storageClassName":"slow"');
  });

  it('commonLabels are applied everywhere except to immutable fields', async (test) => {
    needsHelm(test);
    const objects = await template({
      commonLabels: { team: 'storage' },
      backup: { enabled: true },
    });
    for (const { metadata } of objects) expect(metadata.labels['team']).toBe('storage');
    const spec = find(objects, 'StatefulSet', 'binnacle')['spec'] as {
      selector: object;
      template: { metadata: object };
      volumeClaimTemplates: object;
    };
    expect(textOf(spec.template.metadata)).toContain('"team":"storage"');
    expect(textOf([spec.selector, spec.volumeClaimTemplates])).not.toContain('team');
  });

  it('commonLabels do not replace selector labels', async (test) => {
    needsHelm(test);
    const objects = await template({ commonLabels: { 'app.kubernetes.io/name': 'mine' } });
    for (const { metadata } of objects)
      expect(metadata.labels['app.kubernetes.io/name']).toBe('binnacle');
  });

  it.for([
    [{ repository: 'ghcr.io/acme/binnacle' }, `ghcr.io/acme/binnacle:${VERSION}`],
    [{ repository: 'localhost:5000/binnacle', tag: '2' }, 'localhost:5000/binnacle:2'],
    [{ repository: 'acme/binnacle' }, `localhost/acme/binnacle:${VERSION}`],
    [{ registry: 'ghcr.io/acme/' }, `ghcr.io/acme/binnacle:${VERSION}`],
    // `helm --set image.tag=$COMMIT` parses an all-digit commit as a number.
    [{ tag: 20_261_224 }, 'localhost/binnacle:20261224'],
    [
      { registry: 'mirror.example.com', repository: 'ghcr.io/acme/binnacle' },
      `mirror.example.com/ghcr.io/acme/binnacle:${VERSION}`,
    ],
    [
      { tag: `1.2.3@sha256:${'0'.repeat(64)}` },
      `localhost/binnacle:1.2.3@sha256:${'0'.repeat(64)}`,
    ],
  ])('the image of %j is %s', async ([image, expected], test) => {
    needsHelm(test);
    const set = textOf(find(await template({ image }), 'StatefulSet', 'binnacle'));
    expect(set).toContain(`"image":"${expected}"`);
    expect(
      imageOf({ config: clusterSchema.parse({ image }), namespace: 'x', managedBy: 'Helm' }),
    ).toBe(expected);
  });

  it('extraDeploy takes objects as they are and texts as templates', async (test) => {
    needsHelm(test);
    const objects = await template({
      extraDeploy: [
        { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' }, data: { x: '{{ 1 }}' } },
        'apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: {{ .Release.Name }}-b\n',
      ],
    });
    expect(find(objects, 'ConfigMap', 'a')['data']).toEqual({ x: '{{ 1 }}' });
    expect(find(objects, 'ConfigMap', 'binnacle-b')).toBeDefined();
  });

  it.for([
    [{}, { oldCaIdleMinutes: 60, rotateInBackground: true }],
    [{ oldCaIdleMinutes: 0 }, { oldCaIdleMinutes: 0, rotateInBackground: true }],
    [{ rotateInBackground: false }, { oldCaIdleMinutes: 60, rotateInBackground: false }],
  ])('with the TLS settings %j, a rotation runs with %j', async ([tls, expected], test) => {
    needsHelm(test);
    const { oldCaIdleMinutes, rotateInBackground } = await kitTlsOf(tls);
    expect({ oldCaIdleMinutes, rotateInBackground }).toEqual(expected);
  });

  const company = { issuer: 'cert-manager', certManager: { issuerName: 'company' } };
  it.for([
    [company, true],
    [{ ...company, pinIssuer: false }, false],
    [{ issuer: 'cert-manager' }, false],
    [{}, false],
  ])('with the TLS settings %j, pinIssuer is %s', async ([tls, expected], test) => {
    needsHelm(test);
    expect((await kitTlsOf(tls)).pinIssuer).toBe(expected);
  });

  it('no object is a hook: tools that drop hooks deploy the same', async (test) => {
    needsHelm(test);
    expect(textOf(await template({ backup: { enabled: true } }))).not.toContain('helm.sh/hook');
  });
});

describe.concurrent('notes', () => {
  it('show the next commands', async (test) => {
    needsHelm(test);
    const said = await notes({});
    expect(said).toContain('3 members and tolerates 1 failure.');
    expect(said).toContain('https://binnacle.shop.svc.cluster.local:2379');
    expect(said).toContain('wait statefulset/binnacle');
    expect(said).toContain('Secret binnacle-client-tls');
    expect(said).toContain('--set tls.caGeneration=2');
    expect(said).toContain('--set backup.enabled=true');
    expect(said).toContain('--set image.registry=REGISTRY');
    expect(said).not.toContain('Warnings:');
  });

  it('fit the configuration', async (test) => {
    needsHelm(test);
    const said = await notes({ tls: { mode: 'plain' }, backup: { enabled: true }, members: 1 });
    expect(said).toContain('1 member and tolerates 0 failures');
    expect(said).toContain('http://binnacle.shop');
    expect(said).toContain('create job --from=cronjob/binnacle-backup');
    expect(said).toContain('--set members=3');
    expect(said).not.toContain('caGeneration');
    expect(await notes({ image: { registry: 'example.com' } })).not.toContain('image.registry');
    expect(await notes({ service: { type: 'NodePort' } })).toContain('on each node');
  });

  it.for<Values>([
    { members: 4 },
    { members: 9 },
    { storage: { size: '3Gi' } },
    { storage: { size: '40Gi', quota: '8GiB' }, resources: { limits: { memory: '2Gi' } } },
    { tls: { mode: 'plain' } },
    { tls: { caLifetimeDays: 30 } },
    { disruptionBudget: { maxUnavailable: 0 } },
    { image: { tag: 'latest' } },
    {
      backup: {
        enabled: true,
        secondary: { destination: { kind: 'directory', path: '/mnt/far' } },
      },
      extraVolumes: [{ name: 'far', nfs: { server: 'far.example', path: '/backups' } }],
      extraVolumeMounts: [{ name: 'far', mountPath: '/mnt/far' }],
    },
    {
      tls: { certManager: { issuerName: 'company' }, provided: { serverSecret: 'mine' } },
      backup: { retention: { count: 3 } },
    },
    {
      tls: {
        issuer: 'cert-manager',
        certManager: { issuerName: 'all', issuerKind: 'ClusterIssuer' },
      },
    },
    {
      clients: {
        a: { kubernetesApiServer: {}, enabled: false },
        b: { permissions: [{ prefix: 'b', access: 'write' }], limits: { storedBytes: '1GiB' } },
      },
    },
    { podSpec: { futureField: { nmae: 1 } }, sidecars: [{ name: 'a', image: 'a', runAsUser: 1 }] },
  ])('warn in the words of the configuration: %j', async (values, test) => {
    needsHelm(test);
    const warnings = warningsOf(clusterSchema.parse(values));
    expect(warnings).not.toEqual([]);
    const said = await notes(values);
    for (const warning of warnings) expect(said).toContain(`- ${warning}`);
  });
});
