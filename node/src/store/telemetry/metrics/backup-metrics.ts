// Exports the backup job's status (--backup-status-file) as metrics, so that alerting on stale
// backups only requires scraping the members. The metrics are absent while the file is missing or
// invalid.
import { readFile } from 'node:fs/promises';
import type { Registry } from 'prom-client';
import { secondaryStatusPath } from '../../../foundation/wire/backup-status-files.ts';
import { registerGauge } from './register.ts';

type Fields = Readonly<Record<string, unknown>>;

/** `field` is the source in the status file's `lastVerified`. */
const GAUGES: readonly (readonly [name: string, help: string, field: string])[] = [
  [
    'binnacle_backup_last_verified_timestamp_seconds',
    'Unix time at which the newest verified backup was taken.',
    'savedAt',
  ],
  ['binnacle_backup_last_verified_revision', 'Revision of the newest verified backup.', 'revision'],
  [
    'binnacle_backup_last_verified_size_bytes',
    'Size of the newest verified backup in bytes.',
    'bytes',
  ],
  ['binnacle_backup_last_verified_keys', 'Number of keys in the newest verified backup.', 'keys'],
];

/** Reads the file on every scrape. */
export function registerBackupMetrics(registry: Registry, path: string): void {
  for (const [name, help, field] of GAUGES)
    registerGauge(registry, name, help, () => lastVerifiedIn(path, field));
  registerGauge(
    registry,
    'binnacle_backup_last_eviction_timestamp_seconds',
    'Unix time at which a full backup volume last caused a backup to be deleted early.',
    async () => Date.parse(String((await statusIn(path))?.['lastEvictionAt'])) / 1000 || undefined,
  );
  const secondary = secondaryStatusPath(path);
  // With a label instead, one destination would hide the other from alerts that take the maximum.
  registerGauge(
    registry,
    'binnacle_backup_secondary_last_verified_timestamp_seconds',
    'Unix time at which the newest verified backup at the secondary destination was taken.',
    () => (secondary === undefined ? undefined : lastVerifiedIn(secondary, 'savedAt')),
  );
}

async function statusIn(path: string): Promise<Fields | undefined> {
  try {
    return JSON.parse(await readFile(path, 'utf8')) as Fields;
  } catch {
    return undefined;
  }
}

async function lastVerifiedIn(path: string, field: string): Promise<number | undefined> {
  const lastVerified = (await statusIn(path))?.['lastVerified'] as Fields | undefined;
  const savedMs = Date.parse(String(lastVerified?.['savedAt']));
  // Reporting 0 would look like a backup from 1970.
  if (Number.isNaN(savedMs)) return undefined;
  return field === 'savedAt' ? savedMs / 1000 : Number(lastVerified?.[field] ?? 0);
}
