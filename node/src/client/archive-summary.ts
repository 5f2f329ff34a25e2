// The archive's status in one line, for `status`, `doctor` and the console.
import type { ArchiveStatus } from './archive.ts';

/** An archiver reports every five seconds, but followers learn of it only every five minutes. */
export const ARCHIVER_SILENCE_MS = 6 * 60_000;

/** Starts an archiver's error if the archive itself works. */
export const REPLACED = 'this cluster started empty, and lacks the data of ';

export function archiveSummary(status: Omit<ArchiveStatus, 'header'>): string {
  const { archivedMs, lagMs, sinceReportMs, timeline, error } = status;
  const lag = lagMs === 0 ? 'up to date' : `${spanText(lagMs)} behind`;
  const point =
    archivedMs === 0
      ? error === ''
        ? 'no base backup yet'
        : 'not restorable'
      : `restorable until ${new Date(archivedMs).toISOString().replace(/\.\d+/, '')}`;
  const isSilent = status.isExpired || sinceReportMs > ARCHIVER_SILENCE_MS;
  const silence = isSilent ? `; no archiver has reported for ${spanText(sinceReportMs)}` : '';
  return `${lag}, ${point} (timeline ${timeline})${silence}${error === '' ? '' : `; ${error}`}`;
}

export function spanText(ms: number): string {
  if (ms < 120_000) return `${(ms / 1000).toFixed(ms < 10_000 ? 1 : 0)} s`;
  if (ms >= 2 * 86_400_000) return `${Math.round(ms / 86_400_000)} days`;
  return ms < 7_200_000 ? `${Math.round(ms / 60_000)} min` : `${Math.round(ms / 3_600_000)} h`;
}
