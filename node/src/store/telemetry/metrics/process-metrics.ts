// Process metrics, with prom-client's names. File descriptors are also exported under etcd's names.
import { monitorEventLoopDelay, type Histogram } from 'node:perf_hooks';
import { collectDefaultMetrics, type Registry } from 'prom-client';
import { registerGauge } from './register.ts';

/** The sampling interval for event-loop lag. Each sample wakes an idle member. */
const LAG_INTERVAL_MS = 250;
/**
 * Effectively disables prom-client's own 10 ms sampling, which causes two thirds of an idle
 * member's wakeups. Its series are then meaningless and are removed.
 */
const NEVER_MS = 2 ** 31 - 1;
const SERIES_OF_LAG = ['min', 'max', 'mean', 'stddev', 'p50', 'p90', 'p99'];

/**
 * etcd's name, a help text, and the prom-client metric with the same value, which exists only on
 * Linux.
 */
const FILES = [
  ['os_fd_used', 'File descriptors that the process has open.', 'process_open_fds'],
  ['os_fd_limit', 'File descriptors that the process may have open.', 'process_max_fds'],
] as const;

function registerFileDescriptors(registry: Registry): void {
  for (const [name, help, source] of FILES) {
    const same = registry.getSingleMetric(source);
    if (same === undefined) continue;
    registerGauge(registry, name, help, async () => (await same.get()).values[0]?.value ?? 0);
  }
}

export function collectProcessMetrics(registry: Registry): void {
  collectDefaultMetrics({ register: registry, eventLoopMonitoringPrecision: NEVER_MS });
  for (const name of SERIES_OF_LAG)
    registry.removeSingleMetric(`nodejs_eventloop_lag_${name}_seconds`);
  registerFileDescriptors(registry);
  const delays = monitorEventLoopDelay({ resolution: LAG_INTERVAL_MS });
  delays.enable();
  registerGauge(
    registry,
    'nodejs_eventloop_lag_max_seconds',
    'Maximum event-loop lag since the previous scrape, in seconds.',
    () => takeLagSeconds(delays),
  );
}

/**
 * The largest lag since the last call. `intervals` has the nanoseconds between samples, and is
 * reset.
 */
export function takeLagSeconds(intervals: Pick<Histogram, 'max' | 'reset'>): number {
  const lateMs = Math.max(0, intervals.max / 1e6 - LAG_INTERVAL_MS);
  intervals.reset();
  return lateMs / 1e3;
}
