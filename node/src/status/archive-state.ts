// The state of continuous archiving as `binnacle archive --status` reports it, for the status of local and Kubernetes clusters.
import type { ArchiveStatus } from '../client/index.ts';

export const ARCHIVE_STATUS_ARGS = ['archive', '--status', '--write-out=json'];

/** Writes that are older than this and not archived are highlighted. */
const LAG_WARNING_MS = 90_000;

export interface ArchiveState {
  /** False until an archiver has reached the cluster; undefined when no member responded. */
  readonly isStarted: boolean | undefined;
  readonly isHealthy: boolean;
  readonly lagMs: number | undefined;
  readonly summary: string;
}

/** For a cluster that is configured to archive. @param output of the command; empty when it failed */
export function archiveStateOf(output: string): ArchiveState {
  const unhealthy = { isHealthy: false, lagMs: undefined };
  let report: Partial<ArchiveStatus> & { enabled: boolean; summary: string };
  try {
    report = JSON.parse(output) as typeof report;
  } catch {
    return { ...unhealthy, isStarted: undefined, summary: 'unknown: no member reported it' };
  }
  const { enabled, summary, archivedMs = 0, lagMs = 0, isExpired, error = '' } = report;
  if (!enabled)
    return { ...unhealthy, isStarted: false, summary: 'not started: nothing is being archived' };
  const isHealthy = archivedMs > 0 && lagMs < LAG_WARNING_MS && !isExpired && error === '';
  return { isStarted: true, isHealthy, lagMs, summary };
}
