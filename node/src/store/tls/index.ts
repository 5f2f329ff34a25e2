// A member's certificates, and the TLS policy that it reloads while it runs.
export {
  clientSecurity,
  metricsSecurity,
  openCertificates,
  peerTlsOf,
  type Certificates,
} from './certificates.ts';
export { LiveTls } from './tls-policy.ts';
export type { TlsSummary } from './tls-material.ts';
