// The alerts about copies of the data: backups, the archive and a standby.
import { selector, type Alert, type AlertParams } from './alert.ts';

/** Longer than the longest backup.archive.interval. */
const ARCHIVE_LAG_SECONDS = 90;
/** Followers learn of an idle archiver's report up to five minutes late. */
const ARCHIVE_SILENCE_SECONDS = 600;
/** The archiver uploads at least once a minute, and the standby reads it within seconds. */
const STANDBY_LAG_SECONDS = 90;

export const backupAlerts = (params: AlertParams): Alert[] => [
  ...notVerified(params),
  volumeFull(params),
  archiveLag(params),
  standbyBehind(params),
];

/**
 * A standby, a drill and a cluster that has stepped down write no backups and no archive.
 * @param window how long that still counts after a promotion
 */
function unlessIdle(params: AlertParams, expr: string, window: string): string {
  const lately = (metric: string) => `max_over_time(${metric}${selector(params)}[${window}])`;
  const isIdle = [
    lately('binnacle_standby_stalled'),
    `${lately('binnacle_stepped_down')} == 1`,
    `${lately('binnacle_drill')} == 1`,
  ];
  return `(${expr}) unless on () (${isIdle.join(' or ')})`;
}

/** @param verified the series with the time of the newest verified backup */
function overdue(params: AlertParams, verified: string, hours: string, seconds: string): string {
  // Without a verified backup, measure from the earliest process start in the window, so that
  // restarts do not postpone the alert.
  const started = `process_start_time_seconds${selector(params)}`;
  const begin = `min(min_over_time(${started}[${hours}h]))`;
  const age = `time() - (max(${verified}) or ${begin} or vector(0))`;
  return unlessIdle(params, `${age} > ${seconds}`, `${hours}h`);
}

function notVerified(params: AlertParams): Alert[] {
  const verified = `binnacle_backup_last_verified_timestamp_seconds${selector(params)}`;
  const secondary = `binnacle_backup_secondary_last_verified_timestamp_seconds${selector(params)}`;
  return [
    {
      alert: 'BinnacleBackupNotVerified',
      needs: 'backup',
      runbook: 'backup-not-verified',
      severity: 'critical',
      for: '15m',
      expr: overdue(params, verified, params.backupHours, params.backupSeconds),
      summary: `No backup has been verified in the last ${params.backupHours} hours.`,
    },
    {
      alert: 'BinnacleSecondaryBackupNotVerified',
      needs: 'secondary',
      runbook: 'secondary-backup-not-verified',
      severity: 'warning',
      for: '15m',
      expr: overdue(params, secondary, params.secondaryHours, params.secondarySeconds),
      summary: `No secondary backup has been verified in the last ${params.secondaryHours} hours.`,
    },
  ];
}

function volumeFull(params: AlertParams): Alert {
  const evicted = `binnacle_backup_last_eviction_timestamp_seconds${selector(params)}`;
  return {
    alert: 'BinnacleBackupVolumeFull',
    needs: 'backup',
    runbook: 'backup-volume-full',
    severity: 'warning',
    for: '15m',
    expr: `time() - max(${evicted}) < ${params.backupSeconds}`,
    summary: 'The backup volume is full, so backups are deleted before their retention ends.',
  };
}

/** Members report no lag at all until an archiver has reached them. */
function archiveLag(params: AlertParams): Alert {
  const lag = `binnacle_archive_lag_seconds${selector(params)}`;
  const reported = `binnacle_archive_last_report_timestamp_seconds${selector(params)}`;
  const causes = [
    `max(${lag}) > ${ARCHIVE_LAG_SECONDS}`,
    `time() - max(${reported}) > ${ARCHIVE_SILENCE_SECONDS}`,
    `absent(${lag})`,
  ];
  return {
    alert: 'BinnacleArchiveLag',
    needs: 'archive',
    runbook: 'archive-lag',
    severity: 'critical',
    for: '5m',
    expr: unlessIdle(params, causes.join(' or '), '5m'),
    summary: 'Continuous archiving is behind or has stopped: recent writes cannot be restored.',
  };
}

function standbyBehind(params: AlertParams): Alert {
  const worst = (metric: string) => `max(binnacle_standby_${metric}${selector(params)})`;
  return {
    alert: 'BinnacleStandbyBehind',
    needs: 'standby',
    runbook: 'standby-behind',
    severity: 'warning',
    for: '5m',
    expr: [
      `${worst('lag_seconds')} > ${STANDBY_LAG_SECONDS}`,
      ...['stalled', 'source_silent', 'destination_silent'].map((one) => `${worst(one)} == 1`),
    ].join(' or '),
    summary:
      'The standby lags, cannot follow its source, or gets no new data from it: a forced promotion would lose writes.',
  };
}
