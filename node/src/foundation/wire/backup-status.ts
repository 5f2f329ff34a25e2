// The JSON status that a backup job writes, and that `status` and `doctor` read.
import { z } from 'zod';

/** When a backup is overdue, unless the destination has `maxAgeHours`. */
export const BACKUP_DUE_HOURS = 48;

/** Times are ISO 8601, or null if the event has not happened yet. */
export interface BackupStatus {
  readonly version: 1;
  readonly lastRunAt: string;
  readonly lastSuccessAt: string | null;
  /** When the newest verified backup was taken, not when it was verified. */
  readonly lastVerifiedAt: string | null;
  readonly lastVerified: null | {
    readonly name: string;
    readonly savedAt: string;
    readonly verifiedAt: string;
    readonly revision: number;
    readonly keys: number;
    readonly bytes: number;
    readonly verificationMs: number;
  };
  /** The name of the newest backup, verified or not. Absent in older records. */
  readonly lastBackup?: string | undefined;
  /** Set while nothing is deleted, to protect the backups of the cluster's other destination. */
  readonly notPrunedBecause?: string | undefined;
  /** '' if the last run succeeded. */
  readonly lastError: string;
  readonly lastErrorAt: string | null;
  /** A problem in the last run that did not prevent the backup, or ''. */
  readonly lastWarning: string;
  /** When a full volume last made a run delete a backup before its retention ended. */
  readonly lastEvictionAt?: string | undefined;
  /** The last backup of an earlier cluster, whose data this one lacks. */
  readonly replaces?: string | undefined;
  /** Number of this cluster's complete backups at the destination. */
  readonly backups: number;
  readonly verifiedBackups: number;
  readonly destination: string;
  /** Only for the secondary destination, whose backups may be days apart: when one is overdue. */
  readonly maxAgeHours?: number;
}

const text = z.string().exactOptional();
const time = z.string().nullable().exactOptional();
const count = z.number().exactOptional();

/**
 * As any release has written it. Unknown fields are kept, because the archiver writes the status
 * again.
 */
export const storedBackupStatus: z.ZodType<Partial<BackupStatus>> = z.looseObject({
  lastRunAt: text,
  lastSuccessAt: time,
  lastVerifiedAt: time,
  lastVerified: z
    .looseObject({
      name: z.string(),
      savedAt: z.string(),
      verifiedAt: z.string(),
      revision: z.number(),
      keys: z.number(),
      bytes: z.number(),
      verificationMs: z.number(),
    })
    .nullable()
    .exactOptional(),
  lastBackup: text,
  notPrunedBecause: text,
  lastError: text,
  lastErrorAt: time,
  lastWarning: text,
  lastEvictionAt: text,
  replaces: text,
  backups: count,
  verifiedBackups: count,
  destination: text,
  maxAgeHours: count,
});
