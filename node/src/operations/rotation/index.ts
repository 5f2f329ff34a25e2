// Plans the renewal of certificates, the rotation of their CA and the change of the TLS mode, one
// write at a time. The reconciler stores the state in secrets/, and a local cluster in file.ts.
export { hasCa, readableCertificates } from './certificates.ts';
export { observeFile, withWrite } from './file.ts';
export { firstDeploymentProblem } from './issuers/first-deployment.ts';
export { textOf } from './messages.ts';
export { plan } from './plan.ts';
export { writeOf } from './writes.ts';
export { isPlaceholder, observe, readPolicyMaps, type Snapshot } from './secrets/observe.ts';
export { caName, commonNameOf, leafFingerprint, type StoredLeaf } from './certificates.ts';
export type { Action, ClientWait, Observed, PlanInput, Step } from './step.ts';
export { act, annotated, metadataOf, requestReissue } from './secrets/act.ts';
export { parseReport, shortfalls, type MemberReport, type Reports } from './gates.ts';
export { WRITTEN_AT, base64, storedLeaf, textsOf, writtenAt } from './entries.ts';
export { anchorsOf, canIssue, chainsTo, neededFor, problemOf } from './checks.ts';
export { hasOwnCa, issuedAtMs, newestIssued, nextCas } from './issuers/cert-manager.ts';
export type { Policy } from './policy.ts';
export type { Remark } from './issuers/remark.ts';
export { reviewCertificates } from './issuers/review.ts';
export { ROTATION_DONE, eventOf } from './messages.ts';
