// The entries of the ConfigMap NAME-backup-status. Members mount it, so they are file names too.

export const STATUS_FILE = 'status.json';
/** The status of backup.secondary. */
export const SECONDARY_STATUS_FILE = 'secondary.json';

/** Undefined unless the path can be in that mount, so that no unrelated file is read elsewhere. */
export function secondaryStatusPath(statusPath: string): string | undefined {
  if (!statusPath.endsWith(`/${STATUS_FILE}`)) return undefined;
  return statusPath.slice(0, -STATUS_FILE.length) + SECONDARY_STATUS_FILE;
}
