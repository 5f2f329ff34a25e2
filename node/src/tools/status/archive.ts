// What `binnacle doctor` reports about continuous archiving.
import {
  ARCHIVER_SILENCE_MS,
  IGNORES_TOKEN,
  REPLACED,
  archiveSummary,
} from '../../foundation/client/archive-summary.ts';
import type { Observation } from './observation.ts';
import type { Finding } from './finding.ts';

const LAG_WARNING_MS = 60_000;

export function archiveFindings({ archive }: Pick<Observation, 'archive'>): Finding[] {
  if (archive === undefined) return [];
  const what = `the archive is ${archiveSummary(archive)}`;
  if (archive.isExpired || archive.sinceReportMs > ARCHIVER_SILENCE_MS) {
    const advice =
      'start `binnacle archive` again; if archiving is no longer wanted, run `binnacle archive --disable`';
    return [{ severity: 'warning', what, advice }];
  }
  const isWorking = archive.error === '' || archive.error.startsWith(REPLACED);
  const isCurrent = archive.lagMs < LAG_WARNING_MS && archive.archivedMs > 0;
  if (isCurrent && isWorking) return [];
  if (isCurrent && archive.error.includes(IGNORES_TOKEN)) {
    const advice =
      'remove standby.stepDownFor; to move, set it to the token that the standby shows';
    return [{ severity: 'warning', what, advice }];
  }
  const advice =
    'check that the archiver is running and can write to its destination; its log has the details';
  return [{ severity: 'warning', what, advice }];
}
