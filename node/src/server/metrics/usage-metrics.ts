// What the largest prefixes hold, and how busy they are: for alerts and graphs. `binnacle top` shows more of them.
import type { Registry } from 'prom-client';
import { textFromUtf8 } from '../../base/index.ts';
import type { PrefixUse } from '../../wire/gen/usage.ts';
import { showCounter, showGauge } from './show.ts';

/** Each has eight series, and keys may bring new prefixes without end. */
const MAX_PREFIXES = 20;

type Value = readonly [name: string, help: string, read: (use: PrefixUse) => number];

const GAUGES: readonly Value[] = [
  ['binnacle_prefix_keys', 'Keys of one of the largest prefixes.', (use) => use.keys],
  [
    'binnacle_prefix_live_bytes',
    'What the newest revisions of its keys take.',
    (use) => use.liveBytes,
  ],
  [
    'binnacle_prefix_history_bytes',
    'What all other revisions of its keys take until a compaction.',
    (use) => use.historyBytes,
  ],
  ['binnacle_prefix_watchers', 'Watchers of it on this member.', (use) => use.watchers],
];

const COUNTERS: readonly Value[] = [
  [
    'binnacle_prefix_writes_total',
    'Its keys that were put or deleted, on whichever member.',
    (use) => use.writes,
  ],
  ['binnacle_prefix_reads_total', 'Reads of it on this member.', (use) => use.reads],
  ['binnacle_prefix_events_total', 'Events sent to its watchers.', (use) => use.events],
  [
    'binnacle_prefix_lease_renewals_total',
    'Renewals of leases of its keys on this member.',
    (use) => use.leaseRenewals,
  ],
];

/** @param largest the prefixes, the largest first, at most as many as it is asked for */
export function showUsage(
  registry: Registry,
  largest: (limit: number) => Promise<readonly PrefixUse[]>,
): void {
  let asked: Promise<readonly PrefixUse[]> | undefined;
  // All metrics are collected at once, and show the same moment.
  const uses = (): Promise<readonly PrefixUse[]> =>
    (asked ??= largest(MAX_PREFIXES).finally(() => (asked = undefined)));
  const byPrefix = (read: Value[2]) => async () =>
    (await uses()).map((use) => [{ prefix: labelOf(use) }, read(use)] as const);
  for (const [name, help, read] of GAUGES) showGauge(registry, name, help, byPrefix(read));
  for (const [name, help, read] of COUNTERS) showCounter(registry, name, help, byPrefix(read));
}

/** Labels are text. */
const labelOf = ({ prefix }: PrefixUse): string =>
  textFromUtf8(prefix) ?? `0x${Buffer.from(prefix).toString('hex')}`;
