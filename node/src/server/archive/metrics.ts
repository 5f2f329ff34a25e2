// The archive's lag as this member knows it. Those metrics are absent while archiving is off.
import type { Registry } from 'prom-client';
import { registerGauge } from '../../diagnostics/index.ts';
import type { Archiving, ArchivingStatus } from './archiving.ts';
import type { Member } from '../member/member.ts';

export function registerStepDownMetric(registry: Registry, { state }: Member): void {
  const help = 'Whether the cluster has stepped down for a standby, and serves no clients.';
  registerGauge(registry, 'binnacle_stepped_down', help, () =>
    Number(state.stepDown.current !== undefined),
  );
}

export function registerArchiveMetrics(registry: Registry, archiving: Archiving): void {
  const gauge = (name: string, help: string, of: (status: ArchivingStatus) => number): void =>
    registerGauge(registry, name, help, () => {
      const status = archiving.status();
      return status === undefined ? undefined : of(status);
    });
  gauge(
    'binnacle_archive_lag_seconds',
    'Age of the oldest write that cannot be restored from the archive yet; 0 if there is none.',
    ({ lagMs }) => lagMs / 1000,
  );
  gauge(
    'binnacle_archive_last_archived_timestamp_seconds',
    'Unix time of the latest point that can be restored from the archive; 0 if there is none.',
    ({ archivedMs }) => archivedMs / 1000,
  );
  gauge(
    'binnacle_archive_last_report_timestamp_seconds',
    'Unix time at which an archiver last reported to the leader.',
    ({ reportedMs }) => reportedMs / 1000,
  );
  gauge(
    'binnacle_archive_retained_log_bytes',
    'Size of the WAL files that are kept beyond --max-wals because they are not archived yet.',
    ({ retainedBytes }) => retainedBytes,
  );
}
