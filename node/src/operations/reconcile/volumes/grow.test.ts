import { beforeEach, expect, it } from 'vitest';
import type { KitFile } from '../../cluster-config/index.ts';
import {
  KubernetesError,
  PERSISTENT_VOLUME_CLAIMS,
  STATEFUL_SETS,
} from '../../kubernetes/index.ts';
import { testKit } from '../../cluster-config/testing/kit.ts';
import { MemoryApi } from '../../kubernetes/testing/memory-api.ts';
import { growBackupVolume, growVolumes } from './grow.ts';

const kit: KitFile = { ...testKit(), storage: { ...testKit().storage, size: '20Gi' } };
let api: MemoryApi;

beforeEach(() => {
  api = new MemoryApi();
});

function claim(ordinal: number, storage: string, phase: string = 'Bound'): void {
  api.put(PERSISTENT_VOLUME_CLAIMS, {
    metadata: { namespace: 'c', name: `data-binnacle-${ordinal}` },
    spec: { storageClassName: 'fast', resources: { requests: { storage } } },
    status: { phase },
  });
}

function statefulSet(replicas: number, storage: string): void {
  const template = { metadata: {}, spec: { resources: { requests: { storage } } } };
  api.put(STATEFUL_SETS, {
    metadata: { namespace: 'c', name: 'binnacle' },
    spec: { replicas, volumeClaimTemplates: [template] },
  });
}

const sizeOf = (ordinal: number): string | undefined =>
  api.peek(PERSISTENT_VOLUME_CLAIMS, `data-binnacle-${ordinal}`)?.spec?.resources?.requests?.[
    'storage'
  ];

const grow = () => growVolumes(api, kit);

it('expands smaller claims, including those of scaled-down members, and reports it', async () => {
  statefulSet(2, '8Gi');
  claim(0, '8Gi');
  claim(1, '20Gi');
  claim(4, '8Gi');
  const { lines, problems } = await grow();
  expect(problems).toEqual([]);
  expect(lines).toEqual([
    'expand volume data-binnacle-0 from 8Gi to 20Gi',
    'expand volume data-binnacle-4 from 8Gi to 20Gi',
  ]);
  expect([0, 1, 4].map(sizeOf)).toEqual(['20Gi', '20Gi', '20Gi']);
  expect(await grow()).toMatchObject({ lines: [], warnings: [], problems: [] });
});

it('names the claims that will be too small until they are bound, and ignores unused ones', async () => {
  statefulSet(2, '8Gi');
  claim(0, '8Gi', 'Pending');
  claim(3, '8Gi', 'Pending');
  expect((await grow()).unbound).toEqual(['data-binnacle-0', 'data-binnacle-1']);
  claim(0, '8Gi');
  expect(await grow()).toMatchObject({
    lines: ['expand volume data-binnacle-0 from 8Gi to 20Gi'],
    unbound: ['data-binnacle-1'],
  });
  statefulSet(2, '20Gi');
  expect((await grow()).unbound).toEqual([]);
});

it('warns of a claim that is larger than requested, and does not fail', async () => {
  claim(0, '30Gi');
  claim(1, '8Gi');
  const { lines, warnings, problems } = await grow();
  expect(problems).toEqual([]);
  expect(warnings).toEqual([
    expect.stringMatching(/storage.size is 20Gi.*data-binnacle-0 \(30Gi\)/),
  ]);
  expect(lines.length).toBe(1);
  expect(sizeOf(0)).toBe('30Gi');
});

it('creates the backup volume, grows it, and only warns when a rollback asks for less', async () => {
  const withSize = (size: string) => {
    const backup = {
      destination: { kind: 'volume', path: '/backup' } as const,
      retention: { count: 1, days: 1 },
      encryptionKeyFile: '',
      compression: 'none' as const,
      verify: true,
      claim: { size, storageClass: 'slow' },
    };
    return growBackupVolume(api, { ...kit, backup });
  };
  const stored = () => api.peek(PERSISTENT_VOLUME_CLAIMS, 'binnacle-backup')!;
  await withSize('10Gi');
  expect(stored().spec).toMatchObject({ storageClassName: 'slow' });
  api.put(PERSISTENT_VOLUME_CLAIMS, { ...stored(), status: { phase: 'Bound' } });
  expect((await withSize('20Gi')).lines).toEqual([
    'expand volume binnacle-backup from 10Gi to 20Gi',
  ]);
  expect(await withSize('10Gi')).toMatchObject({ problems: [], warnings: [expect.any(String)] });
  expect(stored().spec?.resources?.requests).toEqual({ storage: '20Gi' });
});

it('explains a StorageClass that does not allow expansion', async () => {
  claim(0, '8Gi');
  const words =
    'persistentvolumeclaims "data-binnacle-0" is forbidden: only dynamically provisioned pvc can be resized and the storageclass that provisions the pvc must support resize';
  api.patch = () => Promise.reject(new KubernetesError(403, 'Forbidden', words, 'patch'));
  const { problems } = await grow();
  expect(problems[0]).toContain('StorageClass fast does not allow it');
  expect(problems[0]).toContain('allowVolumeExpansion: true');
  api.patch = () => Promise.reject(new KubernetesError(403, 'Forbidden', 'no right', 'patch'));
  expect((await grow()).problems[0]).toContain('no right');
});
