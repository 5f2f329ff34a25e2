// In-memory CAs and certificate issuance. Callers store the results in files or Secrets.
export { createAuthority, readAuthority, renewAuthority } from './authority.ts';
export type { Authority, AuthorityTerms } from './authority.ts';
export { isDue, isNotYetValid, missingNames, missingUsages, reasonToIssue } from './due.ts';
export { issueLeaf } from './leaf.ts';
export type { LeafUsage, WantedLeaf } from './leaf.ts';
export { issueLink } from './link.ts';
export { bundleOf, caIdOf, certificatesOf, fingerprintOf } from './pem.ts';
export type { Pair } from './pem.ts';
export { ensureSelfSigned } from './self-signed.ts';
