// The invariants of "The destination's policy" in docs/design/backup.md.
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { loadCatalog } from '../catalog.ts';
import { sealingKey, type SealingKey } from '../encryption.ts';
import { BackupError, DeniedError } from '../errors.ts';
import { manifestObject, manifestText, type Manifest } from '../manifest.ts';
import { prune } from '../prune.ts';
import { expired, type Retention } from '../retention.ts';
import { DEFAULT_SETTINGS } from '../settings.ts';
import { VERIFIED, explicitly, manifestAt } from '../testing/manifests.ts';
import { MemoryDestination } from '../testing/memory-destination.ts';
import { requireKeys, type Writer } from './keys.ts';
import { RETENTION, applyRetention, type WantedRetention } from './retention.ts';
import { readRule, recordRule } from './rules.ts';
import { applyWindow } from './window.ts';

const DAY_MS = 86_400_000;
const NOW = new Date('2026-11-21T00:00:00Z');
const YEAR = { count: 365, days: 365 };
const CONFIGURED = { ...DEFAULT_SETTINGS, isConfigured: true };
const daysAgo = (days: number): string => new Date(NOW.getTime() - days * DAY_MS).toISOString();

function site(isImmutable = false) {
  const destination = new MemoryDestination();
  if (isImmutable) destination.lockMs = Infinity;
  const place = { destination, owner: { name: 'shop' } };
  const add = async (ageDays: number, more: Partial<Manifest> = {}) => {
    const backup = manifestAt(daysAgo(ageDays), {
      reason: 'scheduled',
      verified: VERIFIED,
      ...more,
    });
    await destination.put(manifestObject(backup.name), Buffer.from(manifestText(backup)));
  };
  return {
    destination,
    place,
    add,
    async addDaily(fromDays: number, toDays: number, more: Partial<Manifest> = {}) {
      for (let days = fromDays; days > toDays; days--) await add(days - 1, more);
    },
    prune: (wanted: WantedRetention) => prune(destination, wanted, { now: NOW }),
    /** What a backup does. */
    async write(ageDays: number, writer: Writer) {
      await requireKeys(place, await loadCatalog(destination), writer);
      const { key } = writer;
      const encryption = key ? ({ kind: 'AES-256-GCM-chunked', keyId: key.id } as const) : null;
      await add(ageDays, {
        encryption,
        reason: writer.isSafetyBackup ? 'before-restore' : 'scheduled',
      });
    },
  };
}

const retentions = fc.record({ count: fc.nat(40), days: fc.nat(40) });
const implicit = fc.record({
  retention: retentions,
  explicit: fc.constant([]),
  isConfigured: fc.boolean(),
});

test('no command without an explicit value deletes what the recorded retention keeps', () =>
  fc.assert(
    fc.asyncProperty(retentions, fc.array(implicit, { maxLength: 4 }), async (chosen, commands) => {
      const { destination, addDaily, ...at } = site();
      await addDaily(45, 0);
      const { kept } = await at.prune(explicitly(chosen));
      expect(expired(kept.backups, chosen, NOW)).toEqual([]);
      for (const command of commands) expect((await at.prune(command)).deleted).toEqual([]);
      expect((await loadCatalog(destination)).backups).toEqual(kept.backups);
    }),
    { numRuns: 30 },
  ));

test('an explicit retention replaces the recorded one, also on immutable storage', () =>
  fc.assert(
    fc.asyncProperty(fc.array(retentions), fc.boolean(), async (all, isImmutable) => {
      const { place } = site(isImmutable);
      for (const retention of all) {
        await applyRetention(place, [], explicitly(retention));
        expect((await readRule(place, RETENTION)).value).toEqual(retention);
      }
    }),
  ));

test('an explicit count leaves the recorded days, and other clusters, as they are', async () => {
  const { place } = site();
  await applyRetention(place, [], explicitly(YEAR));
  const wanted = {
    ...DEFAULT_SETTINGS,
    retention: { count: 3, days: 7 },
    explicit: ['count' as const],
  };
  expect(await applyRetention(place, [], wanted)).toMatchObject({
    retention: { count: 3, days: 365 },
    advice: expect.stringContaining('--allow-shorter-retention'),
  });
  const other = { ...place, owner: { name: 'shop', namespace: 'test' } };
  expect((await readRule(other, RETENTION)).value).toBeUndefined();
});

test('of two records that are written at the same time, the stricter values apply', async () => {
  const { place } = site();
  const seen = await readRule(place, RETENTION);
  const values: Retention[] = [
    { count: 50, days: 1 },
    { count: 1, days: 60 },
  ];
  for (const value of values) await recordRule(place, RETENTION, seen, value);
  expect((await readRule(place, RETENTION)).value).toEqual({ count: 50, days: 60 });
});

test('a record that is not understood stops pruning, and is kept', async () => {
  const { destination, addDaily, ...at } = site();
  await addDaily(35, 0);
  await at.prune(explicitly(YEAR));
  const name = [...destination.objects.keys()].at(-1)!;
  await destination.put(name, Buffer.from('{"format":2,"value":{"count":1,"days":1}}'));
  await expect(at.prune(explicitly({ count: 1, days: 0 }))).rejects.toThrow(name);
  expect(destination.objects.size).toBe(36);
});

test('a full destination is pruned although its policy cannot be recorded', async () => {
  const { destination, addDaily, ...at } = site();
  await addDaily(5, 0);
  destination.put = () => Promise.reject(new BackupError('Destination', 'the disk is full'));
  expect((await at.prune(explicitly({ count: 1, days: 0 }))).deleted).toHaveLength(4);
});

const PRUNED_BEFORE = { lineage: { instance: 'abc', follows: [], since: daysAgo(100) } };

test.each<[string, WantedRetention, number, Partial<Manifest>, number]>([
  ['defaults keep a longer history', DEFAULT_SETTINGS, 35, PRUNED_BEFORE, 0],
  ['a configuration with defaults keeps a longer history', CONFIGURED, 35, {}, 0],
  ['defaults keep a history that was never pruned', DEFAULT_SETTINGS, 28, {}, 0],
  ['defaults continue to prune as before', DEFAULT_SETTINGS, 28, PRUNED_BEFORE, 2],
  ['a configuration continues to prune as before', CONFIGURED, 28, {}, 2],
  ['defaults prune their own backups', DEFAULT_SETTINGS, 35, { hasDefaultRetention: true }, 9],
  ['an explicit retention applies', explicitly(DEFAULT_SETTINGS.retention), 35, {}, 9],
])('without a record, %s', async (_, wanted, count, marks, deleted) => {
  const { addDaily, ...at } = site();
  await addDaily(count + 2, 2, marks);
  await addDaily(2, 0, { ...marks, hasDefaultRetention: true });
  const pruned = await at.prune(wanted);
  expect(pruned.deleted).toHaveLength(deleted);
  expect(pruned.advice).toHaveLength(deleted === 0 ? 1 : 0);
});

test('a default window does not shorten the recorded one, or one that the archive shows', async () => {
  const recorded = site().place;
  expect(await applyWindow(recorded, 30 * DAY_MS, true)).toBe(30 * DAY_MS);
  expect(await applyWindow(recorded, 7 * DAY_MS, false)).toBe(30 * DAY_MS);
  expect(await applyWindow(recorded, DAY_MS, true)).toBe(DAY_MS);
  for (const [bases, days] of [
    [9, 7],
    [20, 20],
  ] as const) {
    const { place, addDaily } = site();
    await addDaily(bases, 0, { archive: {} as NonNullable<Manifest['archive']> });
    expect(await applyWindow(place, 7 * DAY_MS, false)).toBe(days * DAY_MS);
  }
});

function keyFile(...bytes: number[]): SealingKey | undefined {
  const previous = bytes.map((byte) => sealingKey(Buffer.alloc(32, byte)));
  const newest = previous.pop();
  return newest && { ...newest, previous };
}

test('a backup is written if and only if its key file reads all earlier ones', () =>
  fc.assert(
    fc.asyncProperty(
      fc.array(fc.shuffledSubarray([1, 2, 3]), { maxLength: 8 }),
      fc.boolean(),
      async (files, isImmutable) => {
        const { write } = site(isImmutable);
        const used = new Set<number>();
        for (const [i, file] of files.entries()) {
          const writing = write(-i, { key: keyFile(...file) });
          const outcome = await writing.catch((error: BackupError) => error.code);
          expect(outcome).toBe([...used].every((one) => file.includes(one)) ? undefined : 'Key');
          if (outcome === undefined && file.length > 0) used.add(file.at(-1)!);
        }
      },
    ),
  ));

test.each<[string, Writer]>([
  ['encryption', { key: undefined, allowsUnencrypted: true }],
  ['a key', { key: keyFile(2), retiredKeyIds: [keyFile(1)!.id] }],
])('giving up %s is needed only once, also where 0.10 has encrypted', async (_, writer) => {
  const { add, write } = site(true);
  await add(3, { encryption: { kind: 'AES-256-GCM-chunked', keyId: keyFile(1)!.id } });
  await expect(write(2, { key: writer.key })).rejects.toThrow(keyFile(1)!.id);
  await write(1, writer);
  await expect(write(0, { key: writer.key })).resolves.toBeUndefined();
});

test('an old key may go once no backup needs it, and a safety backup never needs it', async () => {
  const { destination, write } = site();
  await write(3, { key: keyFile(1) });
  await write(2, { key: keyFile(1, 2) });
  await write(1, { key: keyFile(2), isSafetyBackup: true });
  await expect(write(0, { key: keyFile(2) })).rejects.toThrow('--retire-key');
  await destination.remove(manifestObject(manifestAt(daysAgo(3)).name));
  await write(0, { key: keyFile(2) });
});

test('a restore with a key does not stop the plain backups that follow it', async () => {
  const { write } = site();
  await write(1, { key: keyFile(1), isSafetyBackup: true });
  await expect(write(0, { key: undefined })).resolves.toBeUndefined();
});

test('a destination that cannot be read stops a backup, unless the credentials only write', async () => {
  const { destination, place } = site();
  const requireWith = (error: Error) => {
    destination.openListing = () => () => Promise.reject(error);
    return requireKeys(place, { backups: [] }, { key: undefined });
  };
  await expect(requireWith(new BackupError('Destination', 'timed out'))).rejects.toThrow('timed');
  await requireWith(new DeniedError('access denied'));
});
