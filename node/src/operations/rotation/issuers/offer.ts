// What an issuer supplies to the rotation procedure: certificates, and the CAs that they chain to.
import type { X509Certificate } from 'node:crypto';
import { leafFingerprint } from '../certificates.ts';
import type { Role } from '../names.ts';
import type { NewLeaf, PlanInput } from '../step.ts';

export interface Renewal {
  readonly reason: string;
  readonly leaf: NewLeaf;
  /** The CAs that the new certificate chains to. */
  readonly cas: readonly X509Certificate[];
}

export interface RoleOffer {
  /** The CAs that the role's certificate must chain to in the end. */
  readonly cas: readonly X509Certificate[];
  /** Further CAs for the role's ca.crt. */
  readonly alsoTrusted: readonly X509Certificate[];
  /** Undefined if the certificate in use is the right one. */
  readonly renewal: Renewal | undefined;
}

export type Offer = Readonly<Record<Role, RoleOffer>>;

/** Why the operator wants the certificate in use replaced, if they do. */
export function reasonToReissue(
  { kit, observed, retired }: PlanInput,
  role: Role,
): string | undefined {
  const leaf = observed.leaves[role];
  if (leaf === undefined) return undefined;
  const wanted = kit.tls.certificateGeneration;
  const issued = leaf.generation ?? 1;
  if (wanted > issued) return `tls.certificateGeneration changed from ${issued} to ${wanted}`;
  return retired?.includes(leafFingerprint(leaf)) === true ? 'rotation was requested' : undefined;
}
