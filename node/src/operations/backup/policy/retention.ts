// The retention that applies at a destination. A command can lengthen the recorded one, and shortens
// it only with a value that is explicit.
import { z } from 'zod';
import { DeniedError, isBackupError } from '../errors.ts';
import type { Manifest } from '../manifest.ts';
import { expired, type Retention } from '../retention.ts';
import type { BackupSettings } from '../settings.ts';
import { readRule, recordRule, type Place, type Rule } from './rules.ts';

export type WantedRetention = Pick<BackupSettings, 'retention' | 'explicit' | 'isConfigured'>;

export const ALLOW_SHORTER = 'backup.allowShorterRetention or --allow-shorter-retention';

const keepsAll = ({ count, days }: Retention): boolean => count === 0 && days === 0;
const retentionText = (retention: Retention): string =>
  keepsAll(retention) ? 'all backups' : `${retention.count} backups and ${retention.days} days`;

export const RETENTION: Rule<Retention> = {
  name: 'retention',
  schema: z.object({ count: z.int().min(0), days: z.int().min(0) }),
  stricter: (a, b) =>
    [a, b].find(keepsAll) ?? { count: Math.max(a.count, b.count), days: Math.max(a.days, b.days) },
};

export interface Applied {
  readonly retention: Retention;
  /** These are kept whatever their age, because their retention is unknown. */
  readonly held: readonly Manifest[];
  /** Why the command keeps more than its own settings would, and how to change that. */
  readonly advice?: string;
}

/**
 * Records the result, unless it is only a default.
 * @param backups those that the command may delete, newest first
 * @throws BackupError Destination, Damaged
 */
export async function applyRetention(
  place: Place,
  backups: readonly Manifest[],
  wanted: WantedRetention,
  dryRun = false,
): Promise<Applied> {
  const recorded = await readRule(place, RETENTION);
  if (recorded.value === undefined && !isInEffect(backups, wanted)) return unknown(backups, wanted);
  const retention = combined(recorded.value ?? wanted.retention, wanted);
  if (!dryRun) await recordRule(place, RETENTION, recorded, retention);
  const [kept, own] = [retentionText(retention), retentionText(wanted.retention)];
  if (kept === own) return { retention, held: [] };
  const advice = `the destination's policy keeps ${kept}, instead of ${own}. To shorten it, set ${ALLOW_SHORTER}`;
  return { retention, held: [], advice };
}

function combined(recorded: Retention, { retention, explicit }: WantedRetention): Retention {
  const [isCount, isDays] = [explicit.includes('count'), explicit.includes('days')];
  if (isCount && isDays) return retention;
  const longer = RETENTION.stricter(recorded, retention);
  if (keepsAll(longer)) return longer;
  return {
    count: isCount ? retention.count : longer.count,
    days: isDays ? retention.days : longer.days,
  };
}

const isExplicit = ({ explicit }: WantedRetention): boolean =>
  explicit.includes('count') || explicit.includes('days');

/**
 * Without a record, as version 0.10 leaves a destination, the backups show whether an earlier run
 * has pruned them by a longer retention, or by one that is no longer than the wanted one.
 */
function isInEffect(backups: readonly Manifest[], wanted: WantedRetention): boolean {
  if (isExplicit(wanted)) return true;
  const earlier = ofUnknownRetention(backups);
  const runs = earlier.filter(({ reason }) => reason === 'scheduled');
  const last = runs.find(({ verified }) => verified !== null) ?? runs[0];
  if (last === undefined) return wanted.isConfigured;
  const leftByLast = earlier.slice(earlier.indexOf(last));
  if (expired(leftByLast, wanted.retention, new Date(last.savedAt)).length > 0) return false;
  // A full volume loses backups whatever the retention is.
  const hasPruned =
    leftByLast.length >= wanted.retention.count &&
    !last.prunesWhenFull &&
    Date.parse(last.lineage?.since ?? '') < Date.parse(earlier.at(-1)!.savedAt);
  return wanted.isConfigured || hasPruned;
}

/** From the newest backup that a command with another retention may have written. */
function ofUnknownRetention(backups: readonly Manifest[]): Manifest[] {
  const newest = backups.findIndex(({ hasDefaultRetention }) => hasDefaultRetention !== true);
  return newest < 0 ? [] : backups.slice(newest);
}

function unknown(backups: readonly Manifest[], { retention }: WantedRetention): Applied {
  const held = ofUnknownRetention(backups);
  const count = expired(backups, retention, new Date()).filter((one) => held.includes(one)).length;
  if (count === 0) return { retention, held };
  const advice = `${count} old backups are kept, because the destination has no record of their retention. Set backup.retention or --keep and --keep-days. To keep only ${retentionText(retention)}, set ${ALLOW_SHORTER}`;
  return { retention, held, advice };
}

/**
 * Whether neither the command nor the destination has a retention for a new backup.
 * @throws BackupError Destination
 */
export async function hasOnlyDefaults(place: Place, wanted: WantedRetention): Promise<boolean> {
  if (wanted.isConfigured || isExplicit(wanted)) return false;
  try {
    return (await readRule(place, RETENTION)).value === undefined;
  } catch (error) {
    if (isBackupError(error, 'Damaged')) return false;
    if (error instanceof DeniedError) return true;
    throw error;
  }
}
