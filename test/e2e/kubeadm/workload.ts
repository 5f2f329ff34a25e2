// A namespace with a running Deployment, a Secret and a custom resource.
import assert from 'node:assert/strict';
import type { Node } from './node.ts';

const DEFINITION = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'widgets.example.com' },
  spec: {
    group: 'example.com',
    scope: 'Namespaced',
    names: { kind: 'Widget', plural: 'widgets' },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        schema: {
          openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
        },
      },
    ],
  },
};

/** Creates the namespace with the Deployment `web`, the Secret `token` and the Widget `first`. */
export async function deployWorkload(node: Node, namespace: string): Promise<void> {
  const labels = { app: 'web' };
  const container = { name: 'web', image: 'localhost/busybox:1', command: ['sleep', '86400'] };
  const template = {
    metadata: { labels },
    spec: { terminationGracePeriodSeconds: 0, containers: [container] },
  };
  await node.apply(
    DEFINITION,
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } },
    {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'token', namespace },
      stringData: { token: `of ${namespace}` },
    },
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: 'web', namespace },
      spec: { replicas: 1, selector: { matchLabels: labels }, template },
    },
  );
  const metadata = { name: 'first', namespace };
  await node.apply({ apiVersion: 'example.com/v1', kind: 'Widget', metadata, spec: { size: 3 } });
  await scaleWorkload(node, namespace, 1);
}

/**
 * Succeeds only if the API server, the controller manager, the scheduler and the kubelet all work.
 */
export async function scaleWorkload(node: Node, namespace: string, pods: number): Promise<void> {
  await node.until(`kubectl -n ${namespace} scale deployment web --replicas ${pods}`);
  const ready = `kubectl -n ${namespace} get deployment web -o jsonpath='{.status.readyReplicas}'`;
  await node.until(`[ "$(${ready})" = ${pods} ]`);
}

/** Keys that the control plane changes or deletes on its own. */
const VOLATILE = /^\/registry\/(events|leases|masterleases|pods\/kube-system)\/|^compact_rev_key$/;

export interface StoredKey {
  readonly create_revision: number;
  readonly mod_revision: number;
  readonly value: string;
}

/** Reads from the store itself, because the API server responds from its cache. */
export async function storedObjects(node: Node): Promise<Map<string, StoredKey>> {
  const json = await node.etcdctl(`get / --prefix --write-out json`);
  const { kvs } = JSON.parse(json) as { kvs: (StoredKey & { key: string })[] }; // etcdctl's format
  const all = kvs.map((stored) => [atob(stored.key), stored] as const);
  return new Map(all.filter(([key]) => !VOLATILE.test(key)));
}

/** Every object still exists, and has the same bytes unless it has been written since. */
export async function assertIntact(node: Node, before: Map<string, StoredKey>): Promise<void> {
  assert.ok(before.size > 200, `only ${before.size} objects`);
  const after = await storedObjects(node);
  const newest = Math.max(...[...before.values()].map((stored) => stored.mod_revision));
  for (const [key, old] of before) {
    const now = after.get(key);
    assert.ok(now !== undefined, `${key} is missing`);
    assert.equal(now.create_revision, old.create_revision, `${key} was recreated`);
    if (now.mod_revision <= newest) assert.deepEqual(now, old, `${key} has changed`);
  }
}
