// A cluster that follows the archive of another, and can be promoted. Start reading at
// next-step.ts.
export { answerInquiries } from './inquiry.ts';
export type { Primary, PrimaryFacts } from './primary.ts';
export { openSource } from './open-source.ts';
export { PrimaryWatch } from './primary-watch.ts';
export type { ClusterSite } from './site.ts';
export { StandbyMember } from './standby-member.ts';
