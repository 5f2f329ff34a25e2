// Parses samples from a member's /metrics, which requires no authentication.

export interface Sample {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

/** All series of one metric. Label values are left escaped. */
export function samplesIn(metrics: string, name: string): Sample[] {
  return metrics
    .split('\n')
    .filter((line) => line.startsWith(`${name} `) || line.startsWith(`${name}{`))
    .map((line) => ({
      labels: Object.fromEntries(
        [...line.matchAll(/(\w+)="((?:[^"\\]|\\.)*)"/g)].map(([, label, text]) => [label, text]),
      ) as Record<string, string>,
      value: Number(line.slice(line.lastIndexOf(' ') + 1)),
    }));
}

export interface AuditFailure {
  /** If true, requests fail. In batch mode, records are dropped instead. */
  readonly isBlocking: boolean;
  readonly reason: string;
}

/** Undefined if the audit log is disabled or healthy. */
export function auditFailureIn(metrics: string): AuditFailure | undefined {
  const failing = samplesIn(metrics, 'binnacle_audit_failing').find(({ value }) => value === 1);
  if (failing === undefined) return undefined;
  const { mode, code = '' } = failing.labels;
  const cause = code === 'ENOSPC' || code === 'EDQUOT' ? `its disk is full (${code})` : code;
  return { isBlocking: mode === 'blocking', reason: `the audit log cannot be written: ${cause}` };
}

export interface Rejections {
  /** At 1, the member rejects writes that add keys. */
  readonly memoryUsage: number;
  /** The number of requests rejected since the start. */
  readonly forMemory: number;
  readonly forLimits: number;
}

/** Undefined for etcd. */
export function rejectionsIn(metrics: string): Rejections | undefined {
  const valueOf = (name: string) => samplesIn(metrics, `binnacle_${name}`)[0]?.value;
  const memoryUsage = valueOf('memory_usage_ratio');
  if (memoryUsage === undefined) return undefined;
  return {
    memoryUsage,
    forMemory: valueOf('memory_rejected_requests_total') ?? 0,
    forLimits: valueOf('limit_refusals_total') ?? 0,
  };
}

export type DiskProblem = 'stalled' | 'slow';

export function diskProblemIn(metrics: string): DiskProblem | undefined {
  return (['stalled', 'slow'] as const).find(
    (problem) => samplesIn(metrics, `binnacle_disk_${problem}`)[0]?.value === 1,
  );
}

/** Whether the member delivers no snapshot: it does not advance, its disk has stalled, or its data differs. */
export const isStalledIn = (metrics: string): boolean =>
  samplesIn(metrics, 'binnacle_server_advancing')[0]?.value === 0 ||
  diskProblemIn(metrics) === 'stalled' ||
  dataCheckIn(metrics).hasNoMajority;

export interface DataCheckState {
  readonly isDamaged: boolean;
  /** The share of pages with a checksum; undefined if it is not known. */
  readonly checksumCoverage: number | undefined;
  readonly hasNoMajority: boolean;
  /** When the member last replaced a corrupt database; 0 if it never did. */
  readonly rebuiltAtMs: number;
}

export function dataCheckIn(metrics: string): DataCheckState {
  const valueOf = (name: string): number =>
    samplesIn(metrics, `binnacle_data_check_${name}`)[0]?.value ?? 0;
  return {
    isDamaged: samplesIn(metrics, 'binnacle_database_damaged')[0]?.value === 1,
    checksumCoverage: samplesIn(metrics, 'binnacle_database_checksum_coverage_ratio')[0]?.value,
    hasNoMajority: valueOf('no_majority') === 1,
    rebuiltAtMs: valueOf('last_rebuild_timestamp_seconds') * 1000,
  };
}

/** Undefined for etcd. The Status call reports the etcd version that a member implements. */
export const binnacleVersionIn = (metrics: string): string | undefined =>
  samplesIn(metrics, 'binnacle_version')[0]?.labels['version'];
