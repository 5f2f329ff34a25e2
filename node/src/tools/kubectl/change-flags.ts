// The flags of `kubectl binnacle restore` and `rotate`.
import { backupSelector } from '../terminal/arguments.ts';
import { UsageError } from '../terminal/errors.ts';
import { boolFlag, type FlagSpec, type Flags } from '../terminal/flags.ts';
import {
  EXPIRED_LEASES,
  FORCE_RESTORE,
  ON_CONFLICT,
  PLAN,
  RESTORE_FROM,
  RESTORE_NAME,
  RESTORE_REVISION,
  RESTORE_TIME,
  RESTORE_UNVERIFIED,
  SAFEGUARD_FLAGS,
  UNDO,
  describedAs,
} from '../terminal/job-flags.ts';
import { SELECTION_FLAGS, SOURCE_CLUSTER, TIMELINE } from '../terminal/point-flags.ts';
import { SECONDARY, givenFlags } from './backup-commands.ts';
import { rejectUrlCredentials } from './job-secret.ts';

/** Flags of commands that make changes. */
export const CONFIRM_FLAGS: readonly FlagSpec[] = [
  PLAN,
  // The plugin has found the cluster, so its --yes takes no name.
  { ...boolFlag('yes', 'Skip the confirmation prompt.'), short: 'y' },
];

export const SELECTORS = ['backup', 'name', 'time', 'revision'] as const;

/** Forwarded to `binnacle restore`. */
const RESTORE_OPTIONS: readonly FlagSpec[] = [
  ...SAFEGUARD_FLAGS,
  RESTORE_UNVERIFIED,
  SECONDARY,
  describedAs(
    RESTORE_FROM,
    'Restore from this directory or bucket URL instead of backup.destination.',
  ),
  SOURCE_CLUSTER,
  ...SELECTION_FLAGS,
  ON_CONFLICT,
  EXPIRED_LEASES,
  FORCE_RESTORE,
];

export const LEAF_ONLY = boolFlag('leaf-only', 'Rotate the leaf certificates and keep the CA.');

export const RESTORE_FLAGS: readonly FlagSpec[] = [
  ...CONFIRM_FLAGS,
  {
    ...RESTORE_NAME,
    name: 'backup',
    usage: 'Name of the backup to restore. Defaults to the newest verified backup.',
  },
  // The restore job's messages advise this spelling.
  describedAs(RESTORE_NAME, 'The same as --backup.'),
  RESTORE_TIME,
  RESTORE_REVISION,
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
