// The chart as GitOps tools and parent charts use it.
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import type { KubernetesObject } from '../objects/index.ts';
import { CHART, RELEASE, needsHelm, template } from './testing/helm.ts';
import { upgradeOf } from './testing/live-cluster.ts';

beforeEach(needsHelm);

const OFFLINE = { renderJobs: false, backup: { enabled: true } };
const namesOf = (objects: KubernetesObject[]) =>
  objects.map((one) => `${one.kind} ${one.metadata.name}`);
const ofKind = (objects: KubernetesObject[], kind: string) =>
  objects.filter((one) => one.kind === kind);

it('without cluster access, has nothing that is immutable or needs pruning', async () => {
  const before = await template(OFFLINE);
  const after = await template({ ...OFFLINE, tls: { mode: 'server' }, image: { tag: 'next' } });
  expect(ofKind(before, 'Job')).toEqual([]);
  expect(namesOf(after)).toEqual(namesOf(before));
  expect(ofKind(await upgradeOf([], OFFLINE), 'Job')).toHaveLength(2);
});

it('without cluster access, waits for a new pod of the reconciler when the partition changes', async () => {
  const reconcilerWith = async (partition: number) =>
    (await template({ ...OFFLINE, rollout: { partition } })).find(
      ({ metadata }) => metadata.name === 'binnacle-reconciler',
    );
  expect(await reconcilerWith(2)).not.toEqual(await reconcilerWith(0));
});

it('makes up for scheduled runs that were missed', async () => {
  const cronJobs = ofKind(await template(OFFLINE), 'CronJob');
  expect(cronJobs).toHaveLength(2);
  expect(JSON.stringify(cronJobs)).not.toContain('startingDeadlineSeconds');
});

it('excludes everything that members mount from Reloader', async () => {
  const [set] = ofKind(await template({ audit: { path: 'stdout' } }), 'StatefulSet');
  const mounted: string[] = [];
  JSON.stringify(set, (key, value: { name: string }) => {
    if (key === 'configMap' || key === 'secret') mounted.push(value.name);
    return value;
  });
  const excluded = Object.entries(set!.metadata.annotations!)
    .filter(([key]) => key.includes('exclude.reloader'))
    .flatMap(([, names]) => names.split(','));
  expect(new Set(excluded)).toEqual(new Set(mounted));
});

it('puts commonAnnotations on every object, where its own take precedence', async () => {
  const serviceAccount = { backupAnnotations: { team: 'b' } };
  const objects = await template({ ...OFFLINE, commonAnnotations: { team: 'a' }, serviceAccount });
  const others = objects.filter(({ metadata }) => metadata.annotations?.['team'] !== 'a');
  expect(namesOf(others)).toEqual(['ServiceAccount binnacle-backup']);
});

it('accepts a second aliased subchart, but not a changed alias', async () => {
  const parent = mkdtempSync(join(tmpdir(), 'binnacle-parent-'));
  onTestFinished(() => rmSync(parent, { recursive: true }));
  cpSync(CHART, join(parent, 'charts/binnacle'), { recursive: true });
  const upgrade = async (live: KubernetesObject[], ...aliases: string[]) => {
    const dependencies = aliases.map((alias) => ({ name: 'binnacle', version: '*', alias }));
    const chart = { apiVersion: 'v2', name: 'parent', version: '1.0.0', dependencies };
    writeFileSync(join(parent, 'Chart.yaml'), JSON.stringify(chart));
    return ofKind(await upgradeOf(live, {}, parent), 'StatefulSet');
  };
  const annotations = { 'meta.helm.sh/release-name': RELEASE };
  const live = (await upgrade([], 'main')).map((one) => ({
    ...one,
    metadata: { ...one.metadata, annotations },
  }));
  expect(await upgrade(live, 'main', 'events')).toHaveLength(2);
  await expect(upgrade(live, 'events')).rejects.toThrow('rename the cluster from binnacle-main');
});
