// The flags that the backup, archive and restore commands share.
import { COMPRESSIONS, DEFAULT_SETTINGS, type Choice } from '../../../operations/backup/index.ts';
import { backupSelector } from '../../terminal/arguments.ts';
import { UsageError } from '../../terminal/errors.ts';
import {
  boolFlag,
  intFlag,
  listFlag,
  repeatableFlag,
  textFlag,
  type FlagSpec,
  type Flags,
} from '../../terminal/flags.ts';
import { CACERT, CERT, KEY, LOGIN_FLAGS } from '../../terminal/login.ts';
import { KEY_FILE } from '../../terminal/point-flags.ts';
import { timeOf } from './time.ts';

export const CLUSTER_FLAGS: readonly FlagSpec[] = [
  listFlag(
    'endpoints',
    '',
    'Comma-separated client URLs. Defaults to the local cluster in the current directory, or to the member of this control plane node.',
  ),
  CACERT,
  CERT,
  KEY,
  ...LOGIN_FLAGS,
  textFlag(
    'cluster-name',
    '',
    'Cluster name that identifies its backups. Defaults to the name of the local or Kubernetes cluster.',
  ),
];

export const ALLOW_UNENCRYPTED = boolFlag(
  'allow-unencrypted',
  'Without a key, stop encrypting the backups at the destination instead of failing.',
);

export const RETIRE_KEY = repeatableFlag(
  'retire-key',
  'ID of a key that the key file may lack, although backups at the destination still need it. May be repeated.',
);

export const ALLOW_SHORTER_RETENTION = boolFlag(
  'allow-shorter-retention',
  'Let a default value shorten the retention or the recovery window that the destination has recorded.',
);

/** For commands that write data. */
export const ENCRYPTION_FLAGS: readonly FlagSpec[] = [KEY_FILE, ALLOW_UNENCRYPTED, RETIRE_KEY];

export const COMPRESSION: FlagSpec = {
  ...textFlag(
    'compression',
    DEFAULT_SETTINGS.compression,
    'Compression of new backups: none or zstd. Defaults to backup.compression where that is configured.',
  ),
  choices: COMPRESSIONS,
};

export const RETENTION_FLAGS: readonly FlagSpec[] = [
  intFlag(
    'keep',
    `${DEFAULT_SETTINGS.retention.count}`,
    'Number of most recent backups to keep regardless of age.',
  ),
  intFlag(
    'keep-days',
    `${DEFAULT_SETTINGS.retention.days}`,
    'Number of days to keep every backup. If this and --keep are both 0, backups are never deleted.',
  ),
  ALLOW_SHORTER_RETENTION,
];

/** @param revision the name of the flag that selects by revision */
export const choiceFlags = (revision: string): readonly FlagSpec[] => [
  boolFlag('latest', 'Use the newest intact backup. This is the default.'),
  textFlag('name', '', 'Use the backup with this name.'),
  textFlag(
    'time',
    '',
    'Use the newest intact backup taken at or before this time, for example 2026-11-21T07:00:00Z.',
  ),
  intFlag(revision, '', 'Use the newest intact backup at or below this revision.'),
  boolFlag('allow-unverified', 'Use an unverified backup without verifying it first.'),
];

/**
 * @param args the backup name, if the command takes it as an argument
 * @throws UsageError if the command line selects a backup in more than one way
 */
export function choiceOf(flags: Flags, revisionFlag: string, args: readonly string[] = []): Choice {
  const allowUnverified = flags.bool('allow-unverified');
  const selector = backupSelector(args, flags, ['name', 'time', revisionFlag]);
  if (selector === undefined) return { allowUnverified };
  if (flags.bool('latest'))
    throw new UsageError(`use only one of --latest, --name, --time and --${revisionFlag}`);
  const { flag, value } = selector;
  if (flag === 'name') return { name: value, allowUnverified };
  if (flag === revisionFlag) return { revision: flags.number(flag), allowUnverified };
  return { time: timeOf(flags, 'time'), allowUnverified };
}

/**
 * Returns '' if the argument is omitted.
 * @throws UsageError if it is an empty string
 */
export function destinationArgument([given]: readonly string[]): string {
  if (given === '')
    throw new UsageError('the destination is empty: specify a directory or the URL of a bucket');
  return given ?? '';
}
