// Installing over claims that already exist, as the migration from Bitnami's chart does.
import { beforeEach, expect, it } from 'vitest';
import { clusterSchema } from '../../node/src/operations/cluster-config/index.ts';
import { claimSizeWarnings } from '../../node/src/operations/cluster-config/store.ts';
import type { KubernetesObject } from '../objects/index.ts';
import { NAMESPACE, needsHelm, NOTES, template, type Values } from './testing/helm.ts';
import { upgradeOf } from './testing/live-cluster.ts';
import { summaryOf } from './testing/summary.ts';

const DEFAULT_STORAGE = { class: '', generation: 1, labels: {}, annotations: {} };

beforeEach(needsHelm);

const claimsOf = (...sizes: string[]): KubernetesObject[] =>
  sizes.map((storage, ordinal) => ({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: `data-binnacle-${ordinal}`, namespace: NAMESPACE, labels: {} },
    spec: { resources: { requests: { storage } } },
  }));

const over = async (live: readonly KubernetesObject[], values: Values = {}) =>
  summaryOf(await upgradeOf(live, { ...values, extraDeploy: [NOTES] }));

it.for([
  [['3Gi', '3Gi', '3Gi'], '3Gi', 2 ** 31],
  [['20Gi', '20Gi', '20Gi'], '20Gi', 2 ** 31],
  [['4Gi', '1Gi'], '1Gi', 2 ** 29],
] as const)('takes the size of claims of %j, and keeps it', async ([sizes, size, quotaBytes]) => {
  const claims = claimsOf(...sizes);
  const installed = await over(claims);
  expect(installed.kit.storage).toEqual({ ...DEFAULT_STORAGE, size });
  expect(JSON.stringify(installed.set)).toContain(`"storage":"${size}"`);
  expect(installed.flags['quota-backend-bytes']).toBe(String(quotaBytes));
  expect(installed.warnings[0]).toContain(`the size of the existing claims is used, ${size}`);

  const live = [...claims, installed.set];
  expect(await over(live)).toEqual(installed);
  expect((await over(live, { storage: { size: '30Gi' } })).kit.storage).toEqual({
    ...DEFAULT_STORAGE,
    size: '30Gi',
  });
});

it('uses a size that is set, and warns of other claims as the Pulumi program does', async () => {
  const values = { storage: { size: '5Gi' } };
  const { kit, warnings } = await over(claimsOf('3Gi', '5120Mi', '9Gi'), values);
  expect(kit.storage).toEqual({ ...DEFAULT_STORAGE, size: '5Gi' });
  expect(warnings).toEqual([
    expect.stringContaining('will be expanded: data-binnacle-0 (3Gi);'),
    expect.stringContaining('cannot shrink: data-binnacle-2 (9Gi);'),
  ]);
  const sizes = { 'data-binnacle-0': '3Gi', 'data-binnacle-1': '5120Mi', 'data-binnacle-2': '9Gi' };
  expect(claimSizeWarnings(clusterSchema.parse(values).storage, sizes)).toEqual(
    warnings.map((text) => text.trim()),
  );
});

it('keeps the default size if the quota that is set needs it', async () => {
  const { kit, warnings } = await over(claimsOf('3Gi'), { storage: { quota: '4GiB' } });
  expect(kit.storage).toEqual({ ...DEFAULT_STORAGE, size: '8Gi' });
  expect(warnings[0]).toContain('will be expanded');
});

it('accepts the real size in a release whose claim template is larger', async () => {
  const live = [...(await template({})), ...claimsOf('3Gi', '3Gi', '8Gi')];
  expect((await over(live)).kit.storage).toEqual({ ...DEFAULT_STORAGE, size: '8Gi' });
  const { kit, set } = await over(live, { storage: { size: '3Gi' } });
  expect(kit.storage).toEqual({ ...DEFAULT_STORAGE, size: '3Gi' });
  expect(JSON.stringify(set)).toContain('"storage":"8Gi"');
  await expect(over(live, { storage: { size: '2Gi' } })).rejects.toThrow(
    '(3Gi); volumes cannot shrink',
  );
});
