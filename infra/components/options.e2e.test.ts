// Pulumi's standard resource options and unknown values, through create, update and destroy on the
// real engine.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import kubernetes from '@pulumi/kubernetes';
import * as pulumi from '@pulumi/pulumi';
import { afterAll, beforeEach, expect, test } from 'vitest';
import { isFullRun } from '../../node/src/foundation/platform/testing/variants.ts';
import { hasEngine, HOW_TO_GET_ENGINE } from './testing/engine.ts';
import { renderedStack, type Options } from './testing/rendered-stack.ts';

const root = mkdtempSync(join(tmpdir(), 'binnacle-options-'));
afterAll(() => rmSync(root, { recursive: true }));
beforeEach(({ skip }) => skip(!hasEngine(), `not deployed: ${HOW_TO_GET_ENGINE}`));

const LASTING = { backup: { enabled: true }, memberServices: { enabled: true } };
const BEFORE = { ...LASTING, members: 5, clients: { old: { permissions: [{ prefix: '/old/' }] } } };
/** Replaces every Job, the gate and the ConfigMap, and removes Services and a client's Role. */
const AFTER = { ...LASTING, members: 3, image: { tag: 'next' }, tls: { caGeneration: 2 } };
const MEMBERS = 'apps_v1-statefulset-shop-binnacle.yaml';
const MEMBERS_REPLACED = /db-stateful-set +\S*(replac|delet|creat)/;

const other = (provider: kubernetes.Provider, value = '') =>
  new kubernetes.core.v1.ConfigMap(
    'other',
    { metadata: { name: 'other' }, data: { value } },
    { provider },
  );

async function updated(options: Options, initially = options) {
  const stack = await renderedStack(root, BEFORE, initially);
  const { stdout } = await stack.up(AFTER, options);
  expect(stdout).not.toMatch(MEMBERS_REPLACED);
  // If the replacement is created first, the deletion removes its file.
  expect(stack.manifests()['v1-configmap-shop-binnacle-config.yaml']).toContain('"members":3');
  expect(stack.manifests()[MEMBERS]).toContain('binnacle:next');
  return stack;
}

test('protect allows updates, and a destroy without a preview leaves the cluster working', async () => {
  const { destroy, manifests } = await updated({ protect: true });
  const before = manifests();
  await expect(destroy()).rejects.toThrow(/protect/);
  const isLasting = (name: string) =>
    !/v1-job-|-rollout-|-bootstrap|service-shop-binnacle-\d/.test(name);
  expect(Object.keys(manifests()).filter(isLasting)).toEqual(Object.keys(before).filter(isLasting));
});

// Each of these deploys another stack.
if (isFullRun) {
  test('transforms, a new parent with an alias, and the options that children do not inherit', async () => {
    const addLabel: pulumi.ResourceTransform = ({ custom, props, opts }) => {
      if (!custom) return undefined;
      const metadata = pulumi
        .output(props['metadata'])
        .apply((known) => ({ ...known, labels: { ...known.labels, team: 'storage' } }));
      return { props: { ...props, metadata }, opts };
    };
    const common = (provider: kubernetes.Provider) => ({
      transforms: [addLabel],
      dependsOn: [other(provider)],
      customTimeouts: { update: '1h' },
      ignoreChanges: ['members'],
      replaceOnChanges: ['*'],
    });
    const moved: Options = (provider) => ({
      ...common(provider),
      parent: new pulumi.ComponentResource('test:index:Platform', 'platform'),
      aliases: [{ parent: pulumi.rootStackResource }],
    });
    const { destroy, manifests } = await updated(moved, common);
    expect(manifests()[MEMBERS]).toContain('team: storage');
    await destroy();
    expect(Object.keys(manifests())).toEqual([
      'v1-persistentvolumeclaim-shop-binnacle-backup.yaml',
    ]);
  });

  test.for<[string, Options]>([
    ['retainOnDelete', { retainOnDelete: true }],
    ['deletedWith', (provider) => ({ deletedWith: other(provider) })],
  ])(
    '%s leaves the members to others, but an update still deletes old Jobs',
    async ([, options]) => {
      const { destroy, manifests } = await updated(options);
      expect(
        Object.keys(manifests()).filter((name) => name.includes('binnacle-image')),
      ).toHaveLength(1);
      await destroy();
      expect(Object.keys(manifests())).toEqual(
        expect.arrayContaining([MEMBERS, 'v1-configmap-shop-binnacle-config.yaml']),
      );
    },
  );

  test('an argument whose resource is replaced, and a rotation, replace neither members nor application', async () => {
    const args = (caGeneration: number) => (provider: kubernetes.Provider) => ({
      podAnnotations: { role: other(provider, `${caGeneration}`).id },
      tls: { caGeneration },
    });
    const { preview, up } = await renderedStack(root, args(1));
    for (const { stdout } of [await preview(args(2)), await up(args(2))]) {
      expect(stdout).toMatch(/ConfigMap other +\S*replac/);
      expect(stdout).not.toMatch(MEMBERS_REPLACED);
      expect(stdout).not.toMatch(/Job web +\S*(replac|delet)/);
    }
  });
}
