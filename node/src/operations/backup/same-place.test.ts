import { expect, test } from 'vitest';
import { updateManifest } from './manifest-store.ts';
import { whyNotDelete } from './same-place.ts';
import { manifestAt } from './testing/manifests.ts';
import { MemoryDestination } from './testing/memory-destination.ts';

const STORED = manifestAt('2026-01-01T00:00:00Z');
const ELSEWHERE = manifestAt('2026-01-02T00:00:00Z');
const OWN = 's3://a/shop';
const OTHER = 's3://b/shop';

const verifiedBy08 = ({ name, savedAt } = STORED) => ({
  lastVerified: {
    name,
    savedAt,
    verifiedAt: '',
    revision: 1,
    keys: 1,
    bytes: 1,
    verificationMs: 1,
  },
});

async function check(read: () => Promise<string | undefined>) {
  const destination = new MemoryDestination();
  await updateManifest(destination, STORED);
  const statusConfigMap = { namespace: 'db', name: 'shop-backup-status' };
  const other = { url: OTHER, isSecondary: true, statusConfigMap };
  return (await whyNotDelete(destination, { url: OWN, other }, read)) ?? 'deletes';
}

test.for([
  ['has its last backup here', { lastBackup: STORED.name }, 'seem to be the same place'],
  ['has it here, as 0.8 records it', verifiedBy08(), 'seem to be the same place'],
  ['has its last backup elsewhere', verifiedBy08(ELSEWHERE), 'deletes'],
  ['has only failed so far', { backups: 0, lastError: 'denied' }, 'deletes'],
  ['has backups that 0.8 did not name', { backups: 9 }, 'names no backup'],
  ['was here before a swap', { ...verifiedBy08(), destination: `${OWN}/` }, 'deletes'],
  ['was here under a third name', { ...verifiedBy08(), destination: 's3://c' }, 'same place'],
  ['has a damaged status', { backups: 'many' }, 'damaged'],
] as const)('the other destination %s', async ([, status, expected]) => {
  const text = JSON.stringify({ destination: OTHER, ...status });
  expect(await check(() => Promise.resolve(text))).toContain(expected);
});

test('a status that does not exist allows deletion, but one that cannot be read does not', async () => {
  expect(await check(() => Promise.resolve(undefined))).toBe('deletes');
  expect(await check(() => Promise.reject(new Error('forbidden')))).toMatch(
    /cannot read ConfigMap shop-backup-status: forbidden/,
  );
});
