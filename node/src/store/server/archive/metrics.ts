// The archive's lag as this member knows it. Those metrics are absent while archiving is off.
import type { Registry } from 'prom-client';
import { formatId } from '../../../foundation/base/index.ts';
import { registerGauge } from '../../telemetry/index.ts';
import type { Archiving, ArchivingStatus } from './archiving.ts';
import type { Member } from '../member/member.ts';
import { promotionIn } from '../../member-data/index.ts';

export function registerRoleMetrics(registry: Registry, member: Member): void {
  const { state } = member;
  const help = 'Whether the cluster has stepped down for a standby, and serves no clients.';
  registerGauge(registry, 'binnacle_stepped_down', help, () =>
    Number(state.stepDown.current !== undefined),
  );
  registerGauge(
    registry,
    'binnacle_drill',
    'Whether the cluster is a standby that is detached for a drill, so it is neither archived nor backed up.',
    () => Number(isInDrill(member)),
  );
}

/** A cluster that was restored from a drill's data has its mark, but is not a drill. */
function isInDrill({ state, membership, installation }: Member): boolean {
  const promotion = promotionIn(state.backend.bucket('meta'));
  if (promotion?.kind !== 'detached') return false;
  const isOwnInstallation =
    installation !== undefined && promotion.installation === installation.id;
  return promotion.clusterId === formatId(membership.clusterId) || isOwnInstallation;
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
