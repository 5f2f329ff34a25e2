/** Has the API server validate every object of the chart's test configurations. */
import assert from 'node:assert/strict';
import { run } from '../../support/process.ts';
import type { Report } from '../../support/report.ts';
import { configurations } from '../../../infra/chart/testing/matrix.ts';
import { clusterSchema } from '../../../node/src/cluster-config/index.ts';
import { kitObjects, type KubernetesObject } from '../../../infra/objects/index.ts';
import { Kubectl } from './kubectl.ts';

/** Kinds whose operators are not installed. */
const FOREIGN = /^(cert-manager\.io|monitoring\.coreos\.com)\//;

/** Each object once. */
function objectsOf(namespace: string): KubernetesObject[] {
  const found = new Map<string, KubernetesObject>();
  for (const [, input] of configurations()) {
    const objects = kitObjects(clusterSchema.parse(input), { namespace, managedBy: 'Helm' });
    for (const object of objects.filter(({ apiVersion }) => !FOREIGN.test(apiVersion)))
      found.set(JSON.stringify(object), object);
  }
  return [...found.values()];
}

/**
 * The namespace enforces the restricted profile, and warns about pod templates that would violate
 * it.
 */
export async function testAdmission(report: Report, namespace: string): Promise<void> {
  await report.test('the API server takes every object of every configuration', async () => {
    const kubectl = new Kubectl(namespace);
    const profile = 'pod-security.kubernetes.io';
    const labels = { [`${profile}/enforce`]: 'restricted', [`${profile}/warn`]: 'restricted' };
    const metadata = { name: namespace, labels };
    await kubectl.apply({ apiVersion: 'v1', kind: 'Namespace', metadata });
    try {
      const items = objectsOf(namespace);
      // Helm 4 and Pulumi use server-side apply, which is stricter than `create`.
      const args = ['apply', '--server-side', '--dry-run=server', '--validate=strict', '-f', '-'];
      const list = JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
      // Without --namespace, because a declared client has objects in its own.
      const { stdout, stderr } = await run('kubectl', args, { input: list, timeoutMs: 300_000 });
      assert.equal(stderr, '');
      assert.equal(stdout.trim().split('\n').length, items.length);
    } finally {
      await kubectl.deleteNamespace();
    }
  });
}
