// Metrics of the page checksums and the data check.
import type { Registry } from 'prom-client';
import type { CheckedMember } from '../deps.ts';
import { registerGauge } from '../../telemetry/index.ts';
import type { Integrity } from './integrity.ts';
import { Quarantine } from './quarantine.ts';

export function registerDataCheckMetrics(
  registry: Registry,
  { world, config }: CheckedMember,
  { scrubber, check }: Pick<Integrity, 'scrubber' | 'check'>,
): void {
  registerGauge(
    registry,
    'binnacle_database_damaged',
    "1 if a page of this member's database failed its checksum or cannot be read.",
    () => Number(scrubber.damage !== undefined),
  );
  registerGauge(
    registry,
    'binnacle_database_checksum_coverage_ratio',
    'The share of database pages that have a checksum. Pages that etcd wrote have none until a defragmentation.',
    () => scrubber.coverage,
  );
  registerGauge(
    registry,
    'binnacle_database_last_scrub_timestamp_seconds',
    'When this member last read all pages of its database without error. 0 until the first scrub ends.',
    () => (scrubber.scrubbedAtMs ?? 0) / 1000,
  );
  if (check === undefined) return;
  registerGauge(
    registry,
    'binnacle_data_check_last_success_timestamp_seconds',
    "When a majority last confirmed this member's whole database. 0 until the first check passes.",
    () => (check.verifiedAtMs ?? 0) / 1000,
  );
  registerGauge(
    registry,
    'binnacle_data_check_no_majority',
    "1 if this member's data differs from another member's, and no checksum shows whose is correct.",
    () => Number(check.hasNoMajority),
  );
  const quarantine = new Quarantine(world, config);
  registerGauge(
    registry,
    'binnacle_data_check_last_rebuild_timestamp_seconds',
    'When this member last replaced a corrupt database. 0 if it has no corrupt copy on its disk.',
    async () => (await quarantine.kept().catch(() => undefined))?.timeSeconds ?? 0,
  );
}
