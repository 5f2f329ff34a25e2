// What the chart renders for rollouts, depending on what the cluster has.
import { describe, expect, it } from 'vitest';
import type { KubernetesObject } from '../objects/index.ts';
import { needsHelm, RELEASE, template } from './testing/helm.ts';
import { upgradeOf } from './testing/live-cluster.ts';

const ofKind = (objects: readonly KubernetesObject[], kind: string): KubernetesObject[] =>
  objects.filter((object) => object.kind === kind);

const gatesIn = (objects: readonly KubernetesObject[]) =>
  ofKind(objects, 'Deployment').filter(({ metadata }) => metadata.name.includes('-rollout'));

describe.concurrent('an upgrade', () => {
  it('does not reuse the gate of an earlier attempt, and keeps the one that is in use', async (test) => {
    needsHelm(test);
    const installed = await template({});
    const [gate] = gatesIn(installed);
    const gateAfter = async (live: readonly KubernetesObject[]) =>
      gatesIn(await upgradeOf(live, {}))[0]!.metadata.name;
    expect(await gateAfter(installed)).toBe(gate!.metadata.name);
    const other = ofKind(await template({ image: { tag: 'other' } }), 'StatefulSet');
    expect(await gateAfter([...other, gate!])).toBe(`${gate!.metadata.name}-1`);
  });

  it('creates a gate for a new template, and scales the gate of a failed upgrade to zero', async (test) => {
    needsHelm(test);
    const failed = gatesIn(await template({ image: { tag: 'broken' } }))[0]!;
    const live = {
      ...failed,
      metadata: { ...failed.metadata, annotations: { 'meta.helm.sh/release-name': RELEASE } },
      spec: { ...(failed['spec'] as object), replicas: 1 },
    };
    const [current, previous] = gatesIn(await upgradeOf([live], {}));
    expect(current!['spec']).not.toHaveProperty('replicas');
    expect(previous).toMatchObject({
      metadata: { name: failed.metadata.name },
      spec: { replicas: 0 },
    });
  });
});
