// Plans the renewal of certificates, the rotation of their CA and the change of the TLS mode, one
// write at a time. The reconciler and a local cluster both carry out these plans.
export { act, base64 } from './secrets/act.ts';
export { writeAuthority } from './authority-state.ts';
export { hasCa, readableCertificates } from './certificates.ts';
export { firstDeploymentProblem } from './issuers/first-deployment.ts';
export { textOf } from './messages.ts';
export { authoritySecret, caCopySecret } from './names.ts';
export { LINKS_KEY, observe } from './secrets/observe.ts';
export { plan } from './plan.ts';
