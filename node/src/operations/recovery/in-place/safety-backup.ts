// The safety backup of an in-place restore. Every acknowledged write ends up either in this backup
// or in the cluster that keeps running.
import { waitAtMost, messageOf } from '../../../foundation/base/index.ts';
import type { ClusterAccess } from '../../cluster-access/index.ts';
import type { Destination } from '../../backup/destinations/destination.ts';
import type { SealingKey } from '../../backup/encryption.ts';
import { BackupError, isBackupError } from '../../backup/errors.ts';
import { unlessAborted } from '../../../foundation/client/retry.ts';
import { realClock } from '../../../foundation/platform/real-clock.ts';
import { HeldWrites } from './held-writes.ts';
import type { Manifest } from '../../backup/manifest.ts';
import type { RestorePlan } from './plan.ts';
import { save, type BackupSettings } from '../../backup/index.ts';

export const SAFETY_REASON = 'before-restore';
/** Limits how long client writes are held. */
const LONGEST_SAVE_MS = 10 * 60_000;

export interface SafetySpace {
  /** For the plan. */
  readonly warnings: readonly string[];
  readonly marks: { readonly prunesWhenFull?: boolean };
  readonly reserve: () => Promise<unknown>;
  /** Adds the cause to the error of a full volume. */
  readonly explaining: (saving: Promise<Manifest>) => Promise<Manifest>;
}

export interface SafetyOptions {
  readonly access: ClusterAccess;
  readonly destination: Destination;
  readonly key: SealingKey | undefined;
  readonly settings?: BackupSettings;
  readonly space?: SafetySpace;
  /** Cancels the restore, unless the commit has begun. */
  readonly signal?: AbortSignal;
  readonly note: (line: string) => void;
}

/**
 * Returns the write hold, which starts before the backup.
 * @throws BackupError, after releasing the hold
 */
export async function saveForSafety(
  plan: RestorePlan,
  restoredClusterId: string,
  options: SafetyOptions,
): Promise<HeldWrites> {
  const { access, destination, key, note } = options;
  await destination.prepare();
  await options.space?.reserve();
  const held = await HeldWrites.begin(plan, access);
  note('writes are paused; reads continue');
  try {
    const saving = inTime(
      save(access, destination, {
        reason: SAFETY_REASON,
        restore: { clusterId: restoredClusterId, isUndo: plan.backup.reason === SAFETY_REASON },
        marks: options.space?.marks ?? {},
        key,
        settings: options.settings,
        note,
        minAppliedIndex: held.appliedIndex,
      }),
    );
    const backup = await unlessAborted(options.space?.explaining(saving) ?? saving, options.signal);
    note(`the current state is saved in ${backup.name}`);
    return held;
  } catch (error) {
    await held.end();
    if (!isBackupError(error, 'Source')) throw error;
    throw new BackupError(
      'Source',
      `the safety backup failed: ${messageOf(error)}. If no member has intact data, add --no-safety-backup; each member still keeps a copy of its old data`,
      { cause: error },
    );
  }
}

async function inTime(saving: Promise<Manifest>): Promise<Manifest> {
  const saved = await waitAtMost(realClock, LONGEST_SAVE_MS, saving);
  if (saved !== undefined) return saved;
  throw new BackupError(
    'Destination',
    `the safety backup took more than ${LONGEST_SAVE_MS / 60_000} minutes, and writes cannot be paused for longer. Stop the writers, take a backup, and restore with --no-safety-backup`,
  );
}
