// Several clusters that back up under one name.
import { expect, test } from 'vitest';
import { acceptanceOf, choose, loadCatalog } from './catalog.ts';
import { identityOf, selectable, type Identity } from './lineage.ts';
import type { Manifest } from './manifest.ts';
import { updateManifest } from './manifest-store.ts';
import { prune } from './prune.ts';
import { explicitly, VERIFIED, manifestAt } from './testing/manifests.ts';
import { MemoryDestination } from './testing/memory-destination.ts';

const owner = { name: 'shop' };
const dateOf = (hour: number): string => new Date(Date.UTC(2026, 0, 1, hour)).toISOString();
const hourOf = ({ savedAt }: Manifest): number =>
  (Date.parse(savedAt) - Date.parse(dateOf(0))) / 3_600_000;

/** As version 0.9 wrote it. */
const unmarked = (hour: number, id: string, more: Partial<Manifest> = {}): Manifest =>
  manifestAt(dateOf(hour), {
    cluster: { ...owner, id },
    member: { id: `member of ${id}`, name: 'm1', role: 'leader' },
    verified: VERIFIED,
    ...more,
  });

function backup(hour: number, id: string, restoredFrom?: string): Manifest {
  const formerMembers = restoredFrom ? [`member of ${restoredFrom}`] : [];
  return unmarked(hour, id, { lineage: { instance: id, follows: [], formerMembers } });
}

async function site(...backups: Manifest[]) {
  const destination = new MemoryDestination();
  for (const one of backups) await updateManifest(destination, one);
  return {
    destination,
    async selected(running?: Identity, time?: Date): Promise<number> {
      const choice = { owner, running, ...(time && { time }) };
      return hourOf(choose(selectable(await loadCatalog(destination), choice, ''), choice, ''));
    },
    async keptBy(running?: Identity): Promise<number[]> {
      const { kept } = await prune(destination, explicitly({ count: 1, days: 0 }), {
        owner,
        running,
      });
      return kept.backups.map(hourOf).reverse();
    },
  };
}

const [A, B] = [identityOf(backup(0, 'a')), identityOf(backup(0, 'b'))];

test('unrelated clusters select and prune only their own backups', async () => {
  const { selected, keptBy } = await site(
    ...['a', 'b', 'a', 'b', 'a'].map((id, i) => backup(i, id)),
  );
  expect([await selected(A), await selected(B)]).toEqual([4, 3]);
  await expect(selected(B, new Date(dateOf(0)))).rejects.toThrow('no usable backup');
  await expect(selected()).rejects.toThrow(/2 unrelated clusters.*--name=.*--name=/);
  expect(await keptBy()).toEqual([0, 1, 2, 3, 4]);
  expect(await keptBy(A)).toEqual([1, 3, 4]);
  expect(await keptBy(A)).toEqual([1, 3, 4]);
});

test('a running cluster without backups does not use those of another', async () => {
  const { selected, keptBy } = await site(backup(0, 'a'), backup(1, 'a'));
  await expect(selected(B)).rejects.toThrow('was not restored from any of them');
  expect(await keptBy(B)).toEqual([0, 1]);
  expect(await selected()).toBe(1);
});

test('a restored cluster succeeds its source, but no other cluster', async () => {
  const restored = backup(2, 'c', 'a');
  const alone = await site(backup(0, 'a'), restored);
  expect(await alone.selected()).toBe(2);
  expect(await alone.selected(identityOf(restored), new Date(dateOf(1)))).toBe(0);
  expect(await alone.keptBy()).toEqual([2]);
  const shared = await site(backup(0, 'a'), backup(1, 'b'), restored);
  expect(await shared.keptBy(identityOf(restored))).toEqual([1, 2]);
});

test('a copy and its original are kept apart once the original takes another backup', async () => {
  const copy = backup(1, 'copy', 'a');
  const { selected, keptBy, destination } = await site(backup(0, 'a'), copy, backup(2, 'a'));
  await expect(selected()).rejects.toThrow('at the same time');
  expect(await keptBy(identityOf(copy))).toEqual([0, 1, 2]);
  await updateManifest(destination, backup(30, 'a'));
  expect(await selected()).toBe(30);
  expect(await keptBy(A)).toEqual([1, 30]);
});

test('an accepted cluster succeeds the others', async () => {
  const accepted = unmarked(2, 'b', { lineage: { instance: 'b', follows: ['a'] } });
  const { selected, keptBy, destination } = await site(backup(0, 'b'), backup(1, 'a'), accepted);
  await destination.put(acceptanceOf(backup(1, 'a').name), new Uint8Array(0));
  expect(await selected()).toBe(2);
  expect(await keptBy(identityOf(accepted))).toEqual([2]);
});

test('backups of version 0.9 are one lineage, except those that it marked as unrelated', async () => {
  const first = unmarked(0, 'a');
  const other = unmarked(2, 'b', { replaces: first.name });
  const { keptBy, selected } = await site(first, unmarked(1, 'c'), other, backup(3, 'c'));
  const running = identityOf(backup(3, 'c'));
  expect(await keptBy(running)).toEqual([2, 3]);
  expect(await keptBy(running)).toEqual([2, 3]);
  await expect(selected()).rejects.toThrow('unrelated');
});

test("a promoted cluster does not prune its source's backups under the same name", async () => {
  const promoted = (hour: number, id: string, formerMembers: string[]) =>
    unmarked(hour, id, {
      lineage: { instance: id, follows: [], formerMembers, promotedFrom: 'b' },
    });
  const restored = promoted(4, 'd', ['member of c', 'member of b', 'member of a']);
  const { keptBy, selected } = await site(
    backup(0, 'a'),
    backup(1, 'b', 'a'),
    promoted(2, 'c', ['member of b', 'member of a']),
    restored,
  );
  expect(await selected(identityOf(restored), new Date(dateOf(1)))).toBe(1);
  expect(await keptBy(identityOf(restored))).toEqual([0, 1, 4]);
});

function installed(installation: string, hour: number, id: string, restoredFrom?: string) {
  const one = backup(hour, id, restoredFrom);
  return { ...one, lineage: { ...one.lineage!, installation } };
}

test('an installation keeps its earlier backups, although a copy ran alongside', async () => {
  const restored = installed('real', 4, 'c', 'a');
  const { selected, keptBy } = await site(
    installed('real', 0, 'a'),
    installed('copy', 1, 'b', 'a'),
    installed('real', 2, 'a'),
    restored,
  );
  expect(await selected(identityOf(restored), new Date(dateOf(3)))).toBe(2);
  expect(await keptBy(identityOf(restored))).toEqual([1, 4]);
});

test('an installation that has started empty does not succeed its earlier data', async () => {
  const empty = installed('real', 1, 'b');
  const { keptBy } = await site(installed('real', 0, 'a'), empty);
  expect(await keptBy(identityOf(empty))).toEqual([0, 1]);
});
