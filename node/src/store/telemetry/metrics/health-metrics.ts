// Health check metrics, with etcd's names.
import { Counter, Gauge, type Registry } from 'prom-client';
import type { HealthObserver } from '../../api/index.ts';

export function healthMetrics(registry: Registry): HealthObserver {
  const registers = [registry];
  const successes = new Counter({
    name: 'etcd_server_health_success',
    help: 'Requests to /health that found the member healthy.',
    registers,
  });
  const failures = new Counter({
    name: 'etcd_server_health_failures',
    help: 'Requests to /health that found the member unhealthy.',
    registers,
  });
  const results = new Gauge({
    name: 'etcd_server_healthcheck',
    help: '1 if the named check passed when it last ran, otherwise 0.',
    labelNames: ['type', 'name'],
    registers,
  });
  const checks = new Counter({
    name: 'etcd_server_healthchecks_total',
    help: 'Runs of the named check, by outcome.',
    labelNames: ['type', 'name', 'status'],
    registers,
  });
  return {
    health: (isHealthy) => (isHealthy ? successes : failures).inc(),
    check(type, name, isPassed) {
      results.set({ type, name }, Number(isPassed));
      checks.inc({ type, name, status: isPassed ? 'success' : 'error' });
    },
  };
}
