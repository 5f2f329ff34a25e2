// Retention deletes only old surplus backups, and never the newest verified one.
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Manifest } from './manifest.ts';
import { expired, newestOfCluster } from './retention.ts';
import { VERIFIED, manifestAt } from './testing/manifests.ts';

const NOW = new Date('2026-11-21T12:00:00Z');
const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

const backups = fc
  .uniqueArray(fc.integer({ min: 0, max: 24 * 100 }), { maxLength: 40 })
  .chain((hours) =>
    fc.tuple(
      fc.constant(hours.sort((a, b) => a - b)),
      fc.array(fc.constantFrom('verified', 'unverified', 'failed'), {
        minLength: hours.length,
        maxLength: hours.length,
      }),
    ),
  )
  .map(([hours, states]) =>
    hours.map((hour, i): Manifest =>
      manifestAt(new Date(NOW.getTime() - hour * HOUR_MS).toISOString().replace('.000', ''), {
        verified: states[i] === 'verified' ? VERIFIED : null,
        failed: states[i] === 'failed' ? { at: '', reason: 'bad' } : null,
      }),
    ),
  );

test('for any set of backups, only old surplus ones expire', async () => {
  await fc.assert(
    fc.property(
      backups,
      fc.integer({ min: 0, max: 30 }),
      fc.integer({ min: 0, max: 60 }),
      (all, count, days) => {
        const gone = expired(all, { count, days }, NOW);
        const kept = all.filter((backup) => !gone.includes(backup));
        const newestVerified = all.find(({ verified }) => verified !== null);
        if (newestVerified !== undefined) expect(kept).toContain(newestVerified);
        if (all.length > 0) expect(kept.length).toBeGreaterThan(0);
        const alwaysKept = newestVerified ?? all.find(({ failed }) => failed === null) ?? all[0];
        for (const backup of all) {
          const isOld = NOW.getTime() - Date.parse(backup.savedAt) > days * DAY_MS;
          const newerGood = all.filter(
            ({ failed, savedAt }) => failed === null && savedAt > backup.savedAt,
          );
          const isSurplus = backup.failed !== null || newerGood.length >= count;
          const isLimited = count > 0 || days > 0;
          expect(gone.includes(backup)).toBe(
            isLimited && isOld && isSurplus && backup !== alwaysKept,
          );
        }
      },
    ),
  );
});

test('pruning twice deletes nothing more', async () => {
  await fc.assert(
    fc.property(backups, fc.integer({ min: 1, max: 10 }), (all, count) => {
      const gone = expired(all, { count, days: 7 }, NOW);
      const kept = all.filter((backup) => !gone.includes(backup));
      expect(expired(kept, { count, days: 7 }, NOW)).toEqual([]);
    }),
  );
});

test('a weekly schedule is limited by count, and a frequent one by days', () => {
  const every = (hours: number, length: number) =>
    Array.from({ length }, (_, i) =>
      manifestAt(new Date(NOW.getTime() - (i + 1) * hours * HOUR_MS).toISOString(), {
        verified: VERIFIED,
      }),
    );
  const kept = (all: Manifest[]) => all.length - expired(all, { count: 28, days: 7 }, NOW).length;
  expect(kept(every(24 * 7, 60))).toBe(28);
  expect(kept(every(1, 24 * 30))).toBe(24 * 7);
});

test('backups dated in the future do not evict those taken after the clock was corrected', () => {
  const ahead = ['2027-11-21', '2027-11-20'].map((day) =>
    manifestAt(`${day}T00:00:00Z`, { verified: VERIFIED }),
  );
  const right = ['2026-11-20', '2026-11-19', '2026-11-18'].map((day) =>
    manifestAt(`${day}T00:00:00Z`, { verified: VERIFIED }),
  );
  const gone = expired([...ahead, ...right], { count: 2, days: 0 }, NOW);
  expect(gone.map(({ savedAt }) => savedAt.slice(0, 10))).toEqual(['2026-11-18']);
});

test("neither an import nor a backup from the future is the cluster's newest", () => {
  const ahead = manifestAt('2027-11-21T00:00:00Z');
  const imported = manifestAt('2026-11-20T00:00:00Z', { reason: 'imported' });
  const own = manifestAt('2026-11-19T00:00:00Z');
  expect(newestOfCluster([ahead, imported, own], NOW)).toBe(own);
});
