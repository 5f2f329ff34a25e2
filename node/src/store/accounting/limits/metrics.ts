// Exports the number of rejections by limits, for alerting.
import type { Registry } from 'prom-client';
import { registerCounter } from '../../telemetry/index.ts';
import type { ClientLimits } from './limits.ts';

export function registerLimitMetrics(
  registry: Registry,
  limits: Pick<ClientLimits, 'rejected'>,
): void {
  registerCounter(
    registry,
    'binnacle_limit_refusals_total',
    'Total number of requests and watchers rejected because a user, certificate or prefix reached a limit.',
    () => limits.rejected,
  );
}
