// What the chart renders for rollouts, depending on what the cluster has.
import { describe, expect, it } from 'vitest';
import type { KubernetesObject } from '../objects/index.ts';
import { needsHelm, RELEASE, template } from './testing/helm.ts';
import { upgradeOf } from './testing/live-cluster.ts';

const ofKind = (objects: readonly KubernetesObject[], kind: string): KubernetesObject[] =>
  objects.filter((object) => object.kind === kind);

const partition = (value: number) => ({
  type: 'RollingUpdate',
  rollingUpdate: { partition: value },
});

const gatesIn = (objects: readonly KubernetesObject[]) =>
  ofKind(objects, 'Deployment').filter(({ metadata }) => metadata.name.includes('-rollout'));

describe.concurrent('an upgrade', () => {
  it.for([
    ['Apply', 0, undefined],
    ['Apply', 1000, partition(1000)],
    ['Update', 0, partition(1000)],
  ] as const)(
    'by %s, where members of 0.2 own the partition %i, avoids only a conflict',
    async ([operation, live, expected], test) => {
      needsHelm(test);
      const set = ofKind(await template({}), 'StatefulSet')[0]!;
      const fieldsV1 = { 'f:spec': { 'f:updateStrategy': { 'f:rollingUpdate': {} } } };
      const managedFields = [
        { manager: 'helm', operation },
        { manager: 'binnacle', operation: 'Update', fieldsV1 },
      ];
      const metadata = { ...set.metadata, annotations: {}, managedFields };
      const spec = { ...(set['spec'] as object), updateStrategy: partition(live) };
      const [sent] = ofKind(await upgradeOf([{ ...set, metadata, spec }], {}), 'StatefulSet');
      expect((sent!['spec'] as { updateStrategy?: object }).updateStrategy).toEqual(expected);
    },
  );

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
