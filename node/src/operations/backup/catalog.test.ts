// Listing and selecting backups.
import { describe, expect, test } from 'vitest';
import { choose, loadCatalog } from './catalog.ts';
import {
  dataObject,
  manifestObject,
  manifestText,
  parseManifest,
  type Manifest,
} from './manifest.ts';
import { prune } from './prune.ts';
import { MemoryDestination } from './testing/memory-destination.ts';
import { explicitly, VERIFIED, manifestAt } from './testing/manifests.ts';

const OLD = manifestAt('2026-11-19T00:00:00Z', { verified: VERIFIED });
const MIDDLE = manifestAt('2026-11-20T00:00:00Z', {
  verified: VERIFIED,
  content: { ...OLD.content, revision: 20 },
});
const NEW = manifestAt('2026-11-21T00:00:00Z', { content: { ...OLD.content, revision: 30 } });

async function destinationWith(...manifests: Manifest[]): Promise<MemoryDestination> {
  const destination = new MemoryDestination();
  for (const manifest of manifests) {
    await destination.put(manifest.data.object, new Uint8Array(0));
    await destination.put(manifestObject(manifest.name), Buffer.from(manifestText(manifest)));
  }
  return destination;
}

test('data without a manifest and unrelated files are not backups', async () => {
  const destination = await destinationWith(OLD, NEW);
  await destination.put('20261121T101010Z-abcdef.snapshot', Buffer.from('cut off'));
  await destination.put('notes.json', Buffer.from('{}'));
  await destination.put('20261121T111111Z-abcdef.json', Buffer.from('{"format":1}'));
  const catalog = await loadCatalog(destination);
  expect(catalog.backups.map(({ name }) => name)).toEqual([NEW.name, OLD.name]);
  expect(catalog.orphans.map(({ name }) => name)).toEqual(['20261121T101010Z-abcdef.snapshot']);
  expect(catalog.unreadable).toMatchObject([{ object: '20261121T111111Z-abcdef.json' }]);
});

test('backups of one second are ordered by their start, not by their random suffix', async () => {
  const at = (ms: number, suffix: string, more = {}) => {
    const name = `20261121T000000Z-${suffix}`;
    const data = { ...OLD.data, object: dataObject(name, false) };
    return manifestAt(`2026-11-21T00:00:00.${ms}Z`, { name, data, ...more });
  };
  const first = at(100, 'ffffff');
  const second = at(200, 'aaaaaa', { verified: VERIFIED });
  const third = at(300, '111111');
  const catalog = await loadCatalog(await destinationWith(first, second, third));
  expect(catalog.backups).toEqual([third, second, first]);
  expect(choose(catalog, {}, '')).toEqual(third);
});

test('selects the newest backup, verified or not, overall or up to a time or revision', async () => {
  const catalog = await loadCatalog(await destinationWith(OLD, MIDDLE, NEW));
  expect(choose(catalog, {}, '')).toEqual(NEW);
  expect(choose(catalog, { name: NEW.name }, '')).toEqual(NEW);
  expect(choose(catalog, { time: new Date('2026-11-19T12:00:00Z') }, '')).toEqual(OLD);
  expect(choose(catalog, { time: new Date(MIDDLE.savedAt) }, '')).toEqual(MIDDLE);
  expect(choose(catalog, { revision: 19 }, '')).toEqual(OLD);
  expect(choose(catalog, { revision: 20 }, '')).toEqual(MIDDLE);
  expect(() => choose(catalog, { revision: 9 }, 'x')).toThrow('at or below revision 9 found at x');
  expect(() => choose(catalog, { name: 'none' }, 'x')).toThrow('backup none not found at x');
});

test('a backup dated in the future is ranked by its revision', async () => {
  const ahead = manifestAt('2027-11-21T00:00:00Z', { verified: VERIFIED });
  const catalog = await loadCatalog(await destinationWith(OLD, MIDDLE, ahead));
  expect(choose(catalog, {}, '', new Date('2026-11-21T00:00:00Z'))).toEqual(MIDDLE);
  // Otherwise time decides, because a recovery may have lowered the revision.
  expect(choose(catalog, {}, '', new Date('2027-11-22T00:00:00Z'))).toEqual(ahead);
});

test('a backup that failed verification can be selected only by name', async () => {
  const failed = manifestAt('2026-11-22T00:00:00Z', { failed: { at: '', reason: 'bad' } });
  const catalog = await loadCatalog(await destinationWith(failed));
  expect(() => choose(catalog, { allowUnverified: true }, 'x')).toThrow('no usable backup');
  expect(choose(catalog, { name: failed.name }, '')).toEqual(failed);
});

test.each(['imported', 'before-restore', 'before-overwrite'])(
  'an unverified backup with the reason %s is not selected by default',
  async (reason) => {
    const catalog = await loadCatalog(await destinationWith({ ...NEW, reason }));
    expect(() => choose(catalog, {}, 'x')).toThrow('select one with --name');
    expect(choose(catalog, { allowUnverified: true }, '').name).toBe(NEW.name);
  },
);

describe('clusters that share a destination', () => {
  const DAYS = ['2026-11-17', '2026-11-18', '2026-11-19', '2026-11-20', '2026-11-21'];
  const of = (namespace: string | undefined, day: string, more: Partial<Manifest> = {}): Manifest =>
    manifestAt(`${day}T00:00:00Z`, { cluster: { name: 'shop', namespace, id: 'aa' }, ...more });
  const [first, second, ...others] = DAYS.map((day, i) =>
    of(i < 2 ? 'prod' : 'test', day, { verified: VERIFIED }),
  ) as [Manifest, Manifest, ...Manifest[]];
  const prod = { name: 'shop', namespace: 'prod' };
  const names = (all: readonly Manifest[]) => all.map(({ name }) => name);

  test('each selects from its own backups, and uses another’s only by name', async () => {
    const catalog = await loadCatalog(await destinationWith(first, second, ...others));
    expect(choose(catalog, { owner: prod }, '').name).toBe(second.name);
    expect(choose(catalog, { owner: prod, time: new Date(first.savedAt) }, '').name).toBe(
      first.name,
    );
    expect(choose(catalog, { owner: prod, name: others[0]!.name }, '').name).toBe(others[0]!.name);
    expect(() => choose(catalog, { owner: { name: 'shop' } }, 'x')).toThrow(
      /no backup of shop found at x, only of test\/shop, prod\/shop\. .*--name/,
    );
    expect(() => choose(catalog, {}, 'x')).toThrow(
      /x contains backups of several clusters \(test\/shop, prod\/shop\): .*--cluster-name/,
    );
  });

  test('each prunes only its own backups; without an owner, retention applies per cluster', async () => {
    const destination = await destinationWith(first, second, ...others);
    const one = { count: 1, days: 0 };
    const newest = others.at(-1)!;
    const dry = await prune(destination, explicitly(one), { dryRun: true });
    expect(names(dry.kept.backups)).toEqual([newest.name, second.name]);
    const { deleted } = await prune(destination, explicitly(one), { owner: prod });
    expect(names(deleted)).toEqual([first.name]);
    const { backups } = await loadCatalog(destination);
    expect(names(backups)).toEqual(names([second, ...others]).reverse());
  });
});

test('pruning deletes expired backups and old orphaned data', async () => {
  const destination = await destinationWith(OLD, MIDDLE, NEW);
  const orphan = '20261101T101010Z-abcdef.snapshot';
  await destination.put(orphan, Buffer.from('cut off'));
  await destination.put('20261121T101010Z-aaaaaa.snapshot', Buffer.from('under way'));
  const found = destination.objects.get(orphan);
  if (found !== undefined) found.modifiedAtMs = Date.now() - 2 * 3_600_000;
  const dry = await prune(destination, explicitly({ count: 1, days: 0 }), { dryRun: true });
  expect(dry.deleted).toEqual([OLD]);
  expect(destination.objects.size).toBe(8);
  const { deleted, leftovers, kept } = await prune(destination, explicitly({ count: 1, days: 0 }));
  expect([deleted, leftovers, kept.backups]).toEqual([[OLD], 1, [NEW, MIDDLE]]);
  const names = [...destination.objects.keys()].filter((name) => !name.startsWith('policy-'));
  expect(names.sort()).toEqual(
    [
      ...[MIDDLE, NEW].flatMap(({ name, data }) => [manifestObject(name), data.object]),
      '20261121T101010Z-aaaaaa.snapshot',
    ].sort(),
  );
});

test.each([
  ['format is 3, but must be one of 1, 2', { format: 3 }],
  ['format 2 does not match compression none', { format: 2 }],
  ['format 1 does not match compression zstd', { compression: 'zstd' }],
  ['compression is "xz"', { format: 2, compression: 'xz' }],
  ['newestRevision is "x", but must be a number', { newestRevision: 'x' }],
  ['savedAt is 5, but must be a string', { savedAt: 5 }],
  ['verified is missing', { verified: undefined }],
  [
    'snapshot.sha256 is "../x", but must be a SHA-256 checksum',
    { snapshot: { bytes: 1, sha256: '../x' } },
  ],
  ['another object', { data: { ...OLD.data, object: '../../etc/passwd' } }],
])('a manifest is rejected: %s', (what, change) => {
  const text = JSON.stringify({ ...OLD, ...change });
  expect(() => parseManifest(text, manifestObject(OLD.name))).toThrow(what);
});

test("a newer release's fields are written back unchanged", () => {
  const newer = { tier: 'cold', ...OLD, data: { ...OLD.data, parts: 2 } };
  const text = manifestText(newer);
  expect(manifestText(parseManifest(text, manifestObject(OLD.name)))).toBe(text);
});
