// Real Helm upgrades: each starts new Jobs, yet `helm diff` finds nothing in an unchanged release.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import type { KubernetesObject } from '../objects/index.ts';
import { CHART, needsHelm, RELEASE, type Values } from './testing/helm.ts';
import { LiveCluster } from './testing/live-cluster.ts';

beforeEach(needsHelm);

const VALUES = { backup: { enabled: true } };
const UPGRADE = ['upgrade', RELEASE, CHART, '--install', '--force', '--disable-openapi-validation'];

const jobsIn = ({ objects }: LiveCluster) => objects.filter(({ kind }) => kind === 'Job');

async function expectNoDiff(cluster: LiveCluster, values: Values): Promise<void> {
  const deployed = await cluster.helm(['get', 'manifest', RELEASE]);
  expect((await cluster.preview(values)).trim()).toBe(deployed.trim());
}

it('a post-renderer can change the image, because the same values start new Jobs', async () => {
  using cluster = new LiveCluster();
  const renderer = join(cluster.directory, 'renderer');
  for (const registry of ['first', 'second', 'first']) {
    writeFileSync(renderer, `#!/bin/sh\nsed s,localhost/,${registry}/,\n`, { mode: 0o755 });
    await cluster.helm([...UPGRADE, '--post-renderer', renderer], VALUES);
    const images = JSON.stringify(jobsIn(cluster)).match(/(?<="image":")\w+/g);
    expect(images).toEqual([registry, registry]);
  }
});

it('the Jobs of an upgrade are deleted with the release, even if Helm has forgotten them', async () => {
  using cluster = new LiveCluster();
  await cluster.helm(UPGRADE, VALUES);
  cluster.objects = cluster.objects.map((one) =>
    one.kind === 'ConfigMap' ? { ...one, metadata: { ...one.metadata, uid: 'a1' } } : one,
  );
  await expectNoDiff(cluster, VALUES);
  await cluster.helm(UPGRADE, VALUES);
  const owned = { metadata: { ownerReferences: [{ name: 'binnacle-config', uid: 'a1' }] } };
  expect(jobsIn(cluster)).toMatchObject([owned, owned]);
});

it('there is no diff after an upgrade, the deletion of its Jobs, or a rollback', async () => {
  using cluster = new LiveCluster();
  await cluster.helm(UPGRADE, VALUES);
  const scaled = { ...VALUES, members: 5 };
  await cluster.helm(UPGRADE, scaled);
  cluster.objects = cluster.objects.filter(({ kind }) => kind !== 'Job');
  await expectNoDiff(cluster, scaled);
  for (const [index, values] of [VALUES, scaled].entries()) {
    await cluster.helm(['rollback', RELEASE, `${index + 1}`, '--force']);
    await expectNoDiff(cluster, values);
  }
});

it('there is no diff for a size that the API server normalizes, or for an adopted gate', async () => {
  using cluster = new LiveCluster();
  const edit = (from: string, to: string): void => {
    const text = JSON.stringify(cluster.objects);
    expect(text).toContain(from);
    cluster.objects = JSON.parse(text.replaceAll(from, to)) as KubernetesObject[];
  };
  const values = { storage: { size: '8.5Gi' } };
  await cluster.helm(UPGRADE, values);
  edit('"8.5Gi"', '"8704Mi"');
  await expectNoDiff(cluster, values);
  // The first rollout has not finished.
  edit('"strategy":{"type":"Recreate"}', '"replicas":1,"strategy":{"type":"Recreate"}');
  const next = { ...values, image: { tag: 'next' } };
  for (const gates of [2, 1]) {
    await cluster.helm(UPGRADE, next);
    expect(cluster.objects.filter((one) => one.metadata.name.includes('-rollout-'))).toHaveLength(
      gates,
    );
    await expectNoDiff(cluster, next);
  }
});
