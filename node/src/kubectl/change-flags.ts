// The flags of `kubectl binnacle restore` and `rotate`.
import { backupSelector } from '../terminal/arguments.ts';
import { UsageError } from '../terminal/errors.ts';
import { boolFlag, textFlag, type FlagSpec, type Flags } from '../terminal/flags.ts';
import { SELECTION_FLAGS } from '../terminal/point-flags.ts';
import { SECONDARY, TIMELINE, givenFlags } from './backup-commands.ts';
import { rejectUrlCredentials } from './job-secret.ts';

/** Flags of commands that make changes. */
export const CONFIRM_FLAGS: readonly FlagSpec[] = [
  boolFlag('plan', 'Print the plan and exit without making changes.'),
  { ...boolFlag('yes', 'Skip the confirmation prompt.'), short: 'y' },
];

export const SELECTORS = ['backup', 'name', 'time', 'revision'] as const;

/** Forwarded to `binnacle restore`. */
const RESTORE_OPTIONS: readonly FlagSpec[] = [
  boolFlag(
    'allow-absent',
    'Restore without the members that are down; they rejoin when they return.',
  ),
  boolFlag('no-safety-backup', 'Do not back up the current state before a restore.'),
  boolFlag(
    'restore-auth',
    'Also restore the users, passwords and roles of that point, including those revoked since. By default, the current ones are kept.',
  ),
  boolFlag(
    'disable-auth',
    'Disable authentication if it was disabled at the restored point. By default, it stays enabled.',
  ),
  boolFlag('allow-unverified', 'Use an unverified backup without verifying it first.'),
  SECONDARY,
  textFlag('from', '', 'Restore from this directory or bucket URL instead of backup.destination.'),
  textFlag(
    'source-cluster',
    '',
    'NAMESPACE/NAME of the cluster whose backups to restore. Defaults to this cluster.',
  ),
  ...SELECTION_FLAGS,
  textFlag(
    'on-conflict',
    '',
    'For keys that changed after the restore point: keep, overwrite or exact.',
  ),
  textFlag('expired-leases', '', 'For keys whose lease has expired: regrant, skip or detach.'),
  boolFlag(
    'force',
    'Restore Kubernetes objects even if their namespace is being deleted, or another Service has their cluster IP or node port.',
  ),
];

const UNDO = boolFlag('undo', 'Undo the last restore that took a safety backup.');

export const LEAF_ONLY = boolFlag('leaf-only', 'Rotate the leaf certificates and keep the CA.');

export const RESTORE_FLAGS: readonly FlagSpec[] = [
  ...CONFIRM_FLAGS,
  textFlag('backup', '', 'Name of the backup to restore. Defaults to the newest verified backup.'),
  // The restore job's messages advise this spelling.
  textFlag('name', '', 'The same as --backup.'),
  textFlag(
    'time',
    '',
    'Restore the state at this time (RFC 3339 with a zone) or this long ago, such as 10m; without an archive, the last backup before it.',
  ),
  textFlag(
    'revision',
    '',
    'Restore the state at this revision; without an archive, the last backup before it.',
  ),
  UNDO,
  TIMELINE,
  ...RESTORE_OPTIONS,
];

/** Which backup to restore, and how. */
export interface RestoreArguments {
  readonly isPlanOnly: boolean;
  readonly isConfirmed: boolean;
  /** The `binnacle restore` flags that select a backup. */
  readonly choice: readonly string[];
  /** Other `binnacle restore` flags. */
  readonly options: readonly string[];
}

/** @throws UsageError if more than one backup selector is given, or --from contains credentials */
export function restoreArguments(args: readonly string[], flags: Flags): RestoreArguments {
  const selector = backupSelector(args, flags, SELECTORS);
  if (selector !== undefined && flags.bool(UNDO.name))
    throw new UsageError('use only one of --undo, NAME, --backup, --time and --revision');
  rejectUrlCredentials(
    flags.text('from'),
    '--from',
    'put them in the Secret with the backup credentials',
  );
  const flag = selector?.flag === 'backup' ? 'name' : selector?.flag;
  return {
    choice: [
      ...(selector === undefined ? [] : [`--${flag}`, selector.value]),
      ...givenFlags(flags, [UNDO, TIMELINE]),
    ],
    options: givenFlags(flags, RESTORE_OPTIONS),
    isPlanOnly: flags.bool('plan'),
    isConfirmed: flags.bool('yes'),
  };
}
