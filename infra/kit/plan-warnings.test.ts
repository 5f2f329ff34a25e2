import { expect, it } from 'vitest';
import { clusterSchema, type ClusterConfigInput } from '../../node/src/cluster-config/index.ts';
import type { Kubectl } from '../../node/src/kubectl/kubectl.ts';
import { planWarnings } from './plan-warnings.ts';

const volumes = (storageClassName?: string) => ({
  volumeClaimTemplates: [{ spec: { ...(storageClassName !== undefined && { storageClassName }) } }],
});

/** Simulates an existing cluster `binnacle` with this spec. */
function remarks(spec: object, wanted: ClusterConfigInput): Promise<string[]> {
  const sets = [{ metadata: { name: 'binnacle' }, spec }];
  const kubectl = { namespace: 'db', list: () => Promise.resolve(sets) };
  // All that is asked.
  return planWarnings(clusterSchema.parse(wanted), kubectl as unknown as Kubectl);
}

it('names the cluster that a name change would abandon', async () => {
  expect(await remarks(volumes(), { name: 'store' })).toEqual([
    'namespace db already contains binnacle; store would be a separate, empty cluster. To update the existing one, use its name',
  ]);
  expect(await remarks(volumes(), {})).toEqual([]);
});

it('names a class that is ignored', async () => {
  expect(await remarks(volumes('slow'), { storage: { class: 'fast' } })).toEqual([
    expect.stringMatching(/^storage.class: fast is ignored, because the volumes use class slow/),
  ]);
  expect(await remarks(volumes('slow'), { storage: { class: 'slow' } })).toEqual([]);
});

it('rejects a switch between persistent and ephemeral storage', async () => {
  const ephemeral = { storage: { ephemeral: true } };
  await expect(remarks(volumes(), ephemeral)).rejects.toThrow('storage.ephemeral: is true, but');
  await expect(remarks({}, {})).rejects.toThrow('storage.ephemeral: is false, but');
  expect(await remarks({}, ephemeral)).toEqual([]);
});
