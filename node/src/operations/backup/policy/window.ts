// The recovery window that applies to a cluster's archive. An archiver can lengthen the recorded
// one, and shortens it only with a value that is explicit.
import { z } from 'zod';
import { loadCatalog } from '../catalog.ts';
import { dateMsOf } from '../dates.ts';
import { ownedBy } from '../owner.ts';
import { readRule, recordRule, type Place, type Rule } from './rules.ts';

const DAY_MS = 24 * 3_600_000;

/** In milliseconds. 0 keeps everything. */
export const WINDOW: Rule<number> = {
  name: 'window',
  schema: z.int().min(0),
  stricter: (a, b) => (a === 0 || b === 0 ? 0 : Math.max(a, b)),
};

/**
 * Records the result.
 * @throws BackupError Destination, Damaged
 */
export async function applyWindow(
  place: Place,
  wantedMs: number,
  isExplicit: boolean,
): Promise<number> {
  const recorded = await readRule(place, WINDOW);
  const windowMs = isExplicit
    ? wantedMs
    : WINDOW.stricter(recorded.value ?? (await observedMs(place, wantedMs)), wantedMs);
  await recordRule(place, WINDOW, recorded, windowMs);
  return windowMs;
}

/**
 * Version 0.10 records no window. Pruning leaves one base backup before the window, so a second one
 * shows that it was longer. It then covers all that the archive has.
 */
async function observedMs({ destination, owner }: Place, wantedMs: number): Promise<number> {
  const catalog = await loadCatalog(destination);
  const datesMs = ownedBy(catalog.backups, owner)
    .filter(({ archive }) => archive !== undefined)
    .map((base) => dateMsOf(catalog, base));
  if (datesMs.length < 3 || datesMs[0]! - datesMs.at(-2)! <= wantedMs) return wantedMs;
  return (Math.ceil((datesMs[0]! - datesMs.at(-1)!) / DAY_MS) + 1) * DAY_MS;
}
