// Plans the renewal of certificates, the rotation of their CA and the change of the TLS mode, one
// write at a time. The reconciler stores the state in secrets/, and a local cluster in file.ts.
export { hasCa, readableCertificates } from './certificates.ts';
export { observeFile, withWrite } from './file.ts';
export { firstDeploymentProblem } from './issuers/first-deployment.ts';
export { textOf } from './messages.ts';
export { plan } from './plan.ts';
export { writeOf } from './writes.ts';
