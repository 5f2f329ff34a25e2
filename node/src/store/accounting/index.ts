// What is counted, recorded and limited for each request. Read requests/pipeline.ts first. The
// audit log is loaded only when it is enabled, so this file exports no value from it.
export type { Audit } from './audit/audit.ts';
export { ClientLimits } from './limits/limits.ts';
export { registerLimitMetrics } from './limits/metrics.ts';
export type { MemberJournal } from './member.ts';
export { withPipeline, type PipelineDeps } from './requests/pipeline.ts';
export { registerUsageMetrics } from './usage/metrics.ts';
export type { RequestStages } from './usage/request-stages.ts';
export { Usage, usageObservers } from './usage/usage.ts';
export type { AuditFinding, VerifiedSpan } from './audit/chain-check.ts';
