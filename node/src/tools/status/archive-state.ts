// The state of continuous archiving as `binnacle archive --status` reports it, for the status of
// local and Kubernetes clusters.
import { z } from 'zod';
import { jsonRecordIn } from '../../foundation/platform/json-record.ts';

export const ARCHIVE_STATUS_ARGS = ['archive', '--status', '--write-out=json'];

/** Printed by a backup Job of a standby, or of a cluster that has stepped down. */
export const NO_BACKUP_TAKEN = 'no backup was taken';

/** Writes that are older than this and not archived are highlighted. */
const LAG_WARNING_MS = 90_000;

export interface ArchiveState {
  /** False until an archiver has reached the cluster; undefined when no member responded. */
  readonly isStarted: boolean | undefined;
  readonly isHealthy: boolean;
  readonly lagMs: number | undefined;
  readonly summary: string;
}

const archiveReport = z.object({
  enabled: z.boolean(),
  summary: z.string().default(''),
  archivedMs: z.number().default(0),
  lagMs: z.number().default(0),
  isExpired: z.boolean().default(false),
  error: z.string().default(''),
});

/**
 * For a cluster that is configured to archive.
 * @param output of the command; empty when it failed
 */
export function archiveStateOf(output: string): ArchiveState {
  const unhealthy = { isHealthy: false, lagMs: undefined };
  const report = jsonRecordIn(archiveReport, output);
  if (report === undefined)
    return { ...unhealthy, isStarted: undefined, summary: 'unknown: no member reported it' };
  const { enabled, summary, archivedMs, lagMs, isExpired, error } = report;
  if (!enabled)
    return { ...unhealthy, isStarted: false, summary: 'not started: nothing is being archived' };
  const isHealthy = archivedMs > 0 && lagMs < LAG_WARNING_MS && !isExpired && error === '';
  return { isStarted: true, isHealthy, lagMs, summary };
}
