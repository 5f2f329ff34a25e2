// A restore never uses an older backup than the operator meant without saying so.
import { expect, test } from 'vitest';
import { loadArchive } from '../../backup/archive/catalog.ts';
import { manifestObject, manifestText, type Manifest } from '../../backup/manifest.ts';
import { VERIFIED, manifestAt } from '../../backup/testing/manifests.ts';
import { MemoryDestination } from '../../backup/testing/memory-destination.ts';
import { ArchivedCluster } from '../testing/archived-cluster.ts';
import { findRestorePoint, type PointChoice } from './restore-point.ts';
import { chooseSafetyBackup } from './undo.ts';

function backupOn(day: number, more: Partial<Manifest> = {}): Manifest {
  const manifest = manifestAt(`2026-11-${day}T00:00:00Z`, { verified: VERIFIED, ...more });
  return { ...manifest, content: { ...manifest.content, revision: day } };
}

const OLD = backupOn(10);
const MIDDLE = backupOn(12);
const NEW = backupOn(14);

async function stored(manifests: readonly Manifest[], damaged?: Manifest) {
  const destination = new MemoryDestination();
  for (const manifest of manifests) {
    const text = manifestText(manifest).slice(manifest === damaged ? 1 : 0);
    await destination.put(manifest.data.object, new Uint8Array(manifest.data.bytes));
    await destination.put(manifestObject(manifest.name), Buffer.from(text));
  }
  return destination;
}

async function pointIn(destination: MemoryDestination, choice: PointChoice = {}) {
  return findRestorePoint({ destination, key: undefined }, await loadArchive(destination), choice);
}

test.each([
  ['the latest', NEW, {}, MIDDLE],
  ['a time', MIDDLE, { time: new Date('2026-11-13T00:00:00Z') }, OLD],
  ['a revision', MIDDLE, { revision: 13 }, OLD],
])('an unreadable manifest that may be %s fails the restore', async (_, damaged, choice, older) => {
  const destination = await stored([OLD, MIDDLE, NEW], damaged);
  await expect(pointIn(destination, choice)).rejects.toMatchObject({
    code: 'Damaged',
    message: expect.stringMatching(`${damaged.name}.*not valid JSON.*--name=${older.name}`),
  });
  expect((await pointIn(destination, { name: older.name })).backup).toEqual(older);
  await expect(pointIn(destination, { name: damaged.name })).rejects.toThrow('not valid JSON');
});

test.each([
  [MIDDLE, {}, NEW],
  [NEW, { time: new Date('2026-11-13T00:00:00Z') }, MIDDLE],
  [NEW, { revision: 11 }, OLD],
])('an unreadable manifest of another period is ignored: %#', async (damaged, choice, backup) => {
  const point = await pointIn(await stored([OLD, MIDDLE, NEW], damaged), choice);
  expect(point).toMatchObject({ backup, warnings: [] });
});

test('a newer backup that is an import, has failed or has lost its manifest is reported', async () => {
  const imported = backupOn(11, { verified: null, reason: 'imported' });
  const failed = backupOn(12, { failed: { at: '', reason: 'another hash' } });
  const destination = await stored([OLD, imported, failed, NEW]);
  await destination.remove(manifestObject(NEW.name));
  expect(await pointIn(destination)).toMatchObject({
    backup: OLD,
    warnings: [
      expect.stringMatching(`${NEW.name} has no manifest`),
      expect.stringMatching(`${failed.name} failed verification`),
      expect.stringMatching(`${imported.name} has the reason imported`),
    ],
  });
  expect((await pointIn(destination, { time: new Date(OLD.savedAt) })).warnings).toEqual([]);
});

test('an unreadable manifest from after the end of the archive is reported', async () => {
  const destination = new MemoryDestination();
  const cluster = await ArchivedCluster.start(destination);
  await cluster.archive(1);
  cluster.put('key', 'value');
  await cluster.upload(2);
  await cluster.stop();
  expect((await pointIn(destination)).warnings).toEqual([]);
  await destination.put('20991121T111111Z-abcdef.json', Buffer.from('{'));
  expect((await pointIn(destination)).warnings).toEqual([
    expect.stringContaining('20991121T111111Z-abcdef has an unreadable manifest'),
  ]);
});

test('--undo does not fall back to the safety backup of an earlier restore', async () => {
  const earlier = backupOn(10, { reason: 'before-restore' });
  const catalog = await loadArchive(await stored([earlier, NEW], NEW));
  expect(() => chooseSafetyBackup(catalog, earlier.cluster, ['ff'], 'x')).toThrow(NEW.name);
});
