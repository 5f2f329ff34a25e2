// The settings for one destination. A command resolves them once, in cli/backup/settings.ts, and
// passes them whole to backups, the archive and restores.
import type { ObjectName } from '../kubernetes/index.ts';
import type { Compression } from './compression.ts';
import { readKeyFile, type SealingKey } from './encryption.ts';
import type { Owner } from './owner.ts';
import type { Retention } from './retention.ts';

export interface BackupSettings {
  /** A directory, or the URL of a bucket. */
  readonly url: string;
  /** Whose backups a command uses if it contacts no cluster. Undefined if that is unknown. */
  readonly owner: Owner | undefined;
  /** The last key of the last file encrypts, and all keys decrypt. Empty without encryption. */
  readonly keyFiles: readonly string[];
  /** Without a key, ends the encryption that the destination's policy requires. */
  readonly allowsUnencrypted?: boolean;
  /** The key files may lack these keys, although backups still need them. */
  readonly retiredKeyIds?: readonly string[];
  /** Applies to new backups. Reading a backup detects its compression. */
  readonly compression: Compression;
  readonly retention: Retention;
  /** The values that may shorten the destination's retention or recovery window. */
  readonly explicit: readonly ('count' | 'days' | 'window')[];
  /** The cluster's configuration names this destination. */
  readonly isConfigured: boolean;
  /** Whether new backups are restored into a temporary member. */
  readonly verifies: boolean;
  /** Backups are deleted before their retention ends if the next one would not fit. */
  readonly prunesWhenFull: boolean;
  /** Where a scheduled run records its result, outside Kubernetes. */
  readonly statusFile: string;
  /** Only with backup.secondary. Nothing is deleted that may be stored there; see same-place.ts. */
  readonly other?: OtherDestination;
}

/** Of a cluster's two destinations, the one that a command does not use. */
export interface OtherDestination {
  readonly url: string;
  readonly isSecondary: boolean;
  readonly statusConfigMap: ObjectName;
}

export const DEFAULT_WINDOW = '7d';

export const DEFAULT_SETTINGS: Omit<BackupSettings, 'url'> = {
  owner: undefined,
  keyFiles: [],
  compression: 'none',
  retention: { count: 28, days: 7 },
  explicit: [],
  isConfigured: false,
  verifies: true,
  prunesWhenFull: false,
  statusFile: 'backup-status.json',
};

/**
 * Reads the files on every call, because keys are rotated while the archiver runs.
 * @throws BackupError Key
 */
export async function readKey({ keyFiles }: BackupSettings): Promise<SealingKey | undefined> {
  const [first, ...others] = keyFiles;
  return first === undefined ? undefined : readKeyFile(first, ...others);
}
