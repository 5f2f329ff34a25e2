// Metrics of the budgets for connections and their memory.
import type { Registry } from 'prom-client';
import { registerCounterVec, registerGauge } from '../../telemetry/index.ts';
import { connectionBudget } from '../../../foundation/platform/index.ts';
import type { RpcServer } from '../../rpc/index.ts';

export function registerConnectionMetrics(registry: Registry, servers: readonly RpcServer[]): void {
  const sum = (valueOf: (budget: RpcServer['budget']) => number): number =>
    servers.reduce((total, { budget }) => total + valueOf(budget), 0);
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
  registerCounterVec(
    registry,
    'binnacle_memory_evictions_total',
    'Client connections that were closed because of the memory that they held, by reason: not_reading, not_sending or overflow.',
    ['reason'],
    () =>
      (['not_reading', 'not_sending', 'overflow'] as const).map((reason) => [
        { reason },
        sum(({ evictions }) => evictions[reason]),
      ]),
  );
  registerGauge(
    registry,
    'binnacle_connections_held_bytes',
    'The memory that requests and unsent responses hold.',
    () => sum(({ heldBytes }) => heldBytes),
  );
  registerGauge(
    registry,
    'binnacle_connections_waiting',
    'Connections with a large request or response that waits for memory.',
    () => sum(({ accounts }) => [...accounts].filter(({ waiters }) => waiters > 0).length),
  );
}
