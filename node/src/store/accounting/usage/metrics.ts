// Size and activity of the largest key prefixes, for alerts and dashboards. `binnacle top` shows
// more prefixes.
import type { Registry } from 'prom-client';
import { textFromUtf8 } from '../../../foundation/base/index.ts';
import type { PrefixUse } from '../../../foundation/wire/gen/usage.ts';
import { registerCounterVec, registerGaugeVec } from '../../telemetry/index.ts';

/**
 * Bounds cardinality: each prefix has eight series, and clients can create any number of prefixes.
 */
const MAX_PREFIXES = 20;

type Value = readonly [name: string, help: string, read: (use: PrefixUse) => number];

const GAUGES: readonly Value[] = [
  ['binnacle_prefix_keys', 'Number of keys under the prefix.', (use) => use.keys],
  [
    'binnacle_prefix_live_bytes',
    'Size in bytes of the latest revisions of the keys under the prefix.',
    (use) => use.liveBytes,
  ],
  [
    'binnacle_prefix_history_bytes',
    'Size in bytes of older revisions under the prefix, which compaction would remove.',
    (use) => use.historyBytes,
  ],
  [
    'binnacle_prefix_watchers',
    'Number of watchers of the prefix on this member.',
    (use) => use.watchers,
  ],
];

const COUNTERS: readonly Value[] = [
  [
    'binnacle_prefix_writes_total',
    'Total number of keys put or deleted under the prefix, through any member.',
    (use) => use.writes,
  ],
  [
    'binnacle_prefix_reads_total',
    'Total number of reads of the prefix on this member.',
    (use) => use.reads,
  ],
  [
    'binnacle_prefix_events_total',
    'Total number of events sent to watchers of the prefix on this member.',
    (use) => use.events,
  ],
  [
    'binnacle_prefix_lease_renewals_total',
    'Total number of renewals on this member of leases attached to keys under the prefix.',
    (use) => use.leaseRenewals,
  ],
];

/** @param largest returns up to `limit` prefixes, largest first */
export function registerUsageMetrics(
  registry: Registry,
  largest: (limit: number) => Promise<readonly PrefixUse[]>,
): void {
  let asked: Promise<readonly PrefixUse[]> | undefined;
  // All metrics in one scrape share one report, so they are consistent.
  const uses = (): Promise<readonly PrefixUse[]> =>
    (asked ??= largest(MAX_PREFIXES).finally(() => (asked = undefined)));
  const byPrefix = (read: Value[2]) => async () =>
    (await uses()).map((use) => [{ prefix: labelOf(use) }, read(use)] as const);
  for (const [name, help, read] of GAUGES)
    registerGaugeVec(registry, name, help, ['prefix'], byPrefix(read));
  for (const [name, help, read] of COUNTERS)
    registerCounterVec(registry, name, help, ['prefix'], byPrefix(read));
}

/** Label values must be valid UTF-8. */
const labelOf = ({ prefix }: PrefixUse): string =>
  textFromUtf8(prefix) ?? `0x${Buffer.from(prefix).toString('hex')}`;
