// The flags of `binnacle restore` and `binnacle backup` that the kubectl plugin passes on to its Jobs.
import { boolFlag, intFlag, textFlag, type FlagSpec } from './flags.ts';

/** The same flag, for a command in which it needs another description. */
export const describedAs = (spec: FlagSpec, usage: string): FlagSpec => ({ ...spec, usage });

export const PLAN = boolFlag('plan', 'Print the plan without changing anything.');

export const SECONDARY = boolFlag(
  'secondary',
  'Use backup.secondary instead of backup.destination. Only in a Job from CronJob NAME-secondary.',
);

export const RESTORE_FROM = textFlag(
  'from',
  '',
  'A backup destination (a directory, or an s3://, azure:// or gs:// URL), a snapshot file, or the data directory of a stopped member. Defaults to the destination of the local cluster in the current directory.',
);

export const RESTORE_NAME = textFlag(
  'name',
  '',
  'Restore the backup with this name, without replaying the archive.',
);

export const RESTORE_TIME = textFlag(
  'time',
  '',
  'Restore the state at this time, such as 2026-11-21T07:00:00Z, or this long ago, such as 10m. Without an archive, use the newest intact backup at or before it.',
);

export const RESTORE_REVISION = intFlag(
  'revision',
  '',
  'Restore the state at this revision. Without an archive, use the newest intact backup at or below it.',
);

export const UNDO = boolFlag(
  'undo',
  'Undo the last restore that took a safety backup. With --name, undo the restore of selected keys that took that one.',
);

export const RESTORE_UNVERIFIED = boolFlag(
  'allow-unverified',
  'Use an unverified backup without verifying it first, and accept a replay whose revisions differ from the archived ones.',
);

/** Each lifts a safeguard of a restore. */
export const SAFEGUARD_FLAGS: readonly FlagSpec[] = [
  boolFlag('no-safety-backup', 'Do not back up the current state before restoring.'),
  boolFlag(
    'restore-auth',
    'Also restore the users, passwords and roles of that point, including those revoked since. By default, the current ones are kept.',
  ),
  boolFlag(
    'disable-auth',
    'Disable authentication if it was disabled at the restored point. By default, it stays enabled.',
  ),
  boolFlag(
    'allow-absent',
    'Restore even if some members are unreachable. On Kubernetes, they rejoin when they return.',
  ),
];

export const ON_CONFLICT = textFlag(
  'on-conflict',
  '',
  'What to do with selected keys that were modified or created since the restore point: keep leaves them, overwrite reverts modified keys, and exact also deletes created keys.',
);

export const EXPIRED_LEASES = textFlag(
  'expired-leases',
  '',
  'What to do with selected keys whose lease no longer exists: regrant grants it again with its original ID and TTL, skip leaves the keys out, and detach restores them without a lease. Required if there are such keys, other than Kubernetes Events.',
);

export const FORCE_RESTORE = boolFlag(
  'force',
  'Restore Kubernetes objects even if their namespace is being deleted, or another Service has their cluster IP or node port.',
);

export const FORCE_BACKUP = boolFlag(
  'force',
  'Copy the database even if the last copies failed a short time ago.',
);

export const RANGES = boolFlag(
  'ranges',
  'List only the recoverable ranges and gaps of the archive.',
);

export const VERIFY_ALL = boolFlag(
  'all',
  'Verify all backups that have not been verified yet, and replay the whole archive.',
);

/** The period of `backup changes`. */
export const PERIOD_FLAGS: readonly FlagSpec[] = [
  textFlag(
    'since',
    '',
    'Start at this time, such as 2026-11-21T07:00:00Z, or this long ago, such as 2h. Defaults to the start of the archive.',
  ),
  textFlag('until', '', 'End at this time. Defaults to the end of the archive.'),
];
