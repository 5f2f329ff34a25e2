// Metrics of the connection budget.
import type { Registry } from 'prom-client';
import { registerCounterVec, registerGauge } from '../../diagnostics/index.ts';
import { connectionBudget } from '../../platform/index.ts';

export function registerConnectionMetrics(registry: Registry): void {
  registerGauge(
    registry,
    'binnacle_connections',
    'Open connections of clients, probes and peers.',
    () => connectionBudget.size,
  );
  registerGauge(
    registry,
    'binnacle_connections_limit',
    'The number of connections that the limits on open files and memory allow.',
    () => connectionBudget.limit(),
  );
  registerCounterVec(
    registry,
    'binnacle_connections_evicted_total',
    'Connections that were closed to make room for new ones, by port: client, metrics or peer.',
    ['port'],
    () => Object.entries(connectionBudget.evictions).map(([port, count]) => [{ port }, count]),
  );
}
