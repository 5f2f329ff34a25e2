// The archive's status in one line, for `status`, `doctor` and the console.
import { ageText } from '../base/humanize.ts';
import type { ArchiveStatus } from './archive.ts';

/** An archiver reports every five seconds, but followers learn of it only every five minutes. */
export const ARCHIVER_SILENCE_MS = 6 * 60_000;

/** An archiver's error contains this text if it has rejected the token of a step-down. */
export const IGNORES_TOKEN = 'the cluster keeps serving and ignores stepDownFor';

/** An archiver's error starts with this text if the archive itself works. */
export const REPLACED = 'this cluster started empty, and lacks the data of ';

/** Each revision takes a log entry, so only a restored cluster has more revisions than entries. */
export function isRestored({ revision, index }: { revision: number; index: number }): boolean {
  return revision > index;
}

export function archiveSummary(status: Omit<ArchiveStatus, 'header'>): string {
  const { archivedMs, lagMs, sinceReportMs, timeline, error } = status;
  const lag = lagMs === 0 ? 'up to date' : `${ageText(lagMs, 'short')} behind`;
  const point =
    archivedMs === 0
      ? error === ''
        ? 'no base backup yet'
        : 'not restorable'
      : `restorable until ${new Date(archivedMs).toISOString().replace(/\.\d+/, '')}`;
  const isSilent = status.isExpired || sinceReportMs > ARCHIVER_SILENCE_MS;
  const silence = isSilent
    ? `; no archiver has reported for ${ageText(sinceReportMs, 'short')}`
    : '';
  return `${lag}, ${point} (timeline ${timeline})${silence}${error === '' ? '' : `; ${error}`}`;
}
