// What limits have refused, for alerts.
import type { Registry } from 'prom-client';
import { showCounter } from '../metrics/show.ts';
import type { ClientLimits } from './limits.ts';

export function showRefusals(registry: Registry, limits: Pick<ClientLimits, 'refused'>): void {
  showCounter(
    registry,
    'binnacle_limit_refusals_total',
    'Requests and watchers that were refused because a user, a certificate or a prefix has reached a limit.',
    () => limits.refused,
  );
}
