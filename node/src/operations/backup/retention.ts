// The retention policy, as a pure function of the catalog and the time.
import type { Manifest } from './manifest.ts';

export interface Retention {
  /** Number of most recent usable backups to keep regardless of age. 0 disables this rule. */
  readonly count: number;
  /**
   * Number of days to keep every backup. 0 disables this rule. If both rules are disabled, all
   * backups are kept.
   */
  readonly days: number;
}

const DAY_MS = 24 * 60 * 60 * 1000;

/**
 * Returns the backups that exceed both the count and the age. Failed backups do not count, so that
 * a series of failures cannot evict good ones. Backups dated in the future do not count either, and
 * are kept until that date. The newest verified backup is always kept or, if none is verified, the
 * newest backup.
 * @param backups one lineage's backups, newest first
 */
export function expired(
  backups: readonly Manifest[],
  { count, days }: Retention,
  now: Date,
): Manifest[] {
  if (count === 0 && days === 0) return [];
  const usable = backups.filter((backup) => backup.failed === null && !isAhead(backup, now));
  const alwaysKept = usable.find(({ verified }) => verified !== null) ?? usable[0] ?? backups[0];
  const newest = new Set(usable.slice(0, count));
  const oldest = now.getTime() - days * DAY_MS;
  return backups.filter(
    (backup) => backup !== alwaysKept && !newest.has(backup) && Date.parse(backup.savedAt) < oldest,
  );
}

/**
 * An imported file shows nothing about the running cluster.
 * @param backups newest first
 */
export const newestOfCluster = (backups: readonly Manifest[], now: Date): Manifest | undefined =>
  backups.find((backup) => backup.reason !== 'imported' && !isAhead(backup, now));

/**
 * A backup saved with a fast clock would otherwise pass for the newest until its timestamp is
 * reached.
 */
export function isAhead({ savedAt }: Pick<Manifest, 'savedAt'>, now: Date): boolean {
  return Date.parse(savedAt) > now.getTime();
}
