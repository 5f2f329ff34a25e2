// Metrics, tracing and profiles. Tracing and the profiler are loaded only when they are enabled, so
// this file exports no value from them.
export { registerBackupMetrics } from './metrics/backup-metrics.ts';
export { CallMetrics } from './metrics/call-metrics.ts';
export { healthMetrics } from './metrics/health-metrics.ts';
export { peerMetrics } from './metrics/peer-metrics.ts';
export { collectProcessMetrics } from './metrics/process-metrics.ts';
export {
  ifObserved,
  registerCounter,
  registerCounterVec,
  registerGauge,
  registerGaugeVec,
  registerHistogram,
  type Labels,
} from './metrics/register.ts';
export { prepareProfiles, withProfiles } from './profiles/routes.ts';
export type { Tracing } from './tracing/tracing.ts';
