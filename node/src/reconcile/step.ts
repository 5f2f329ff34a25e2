// The planner's input and output types.
import type { X509Certificate } from 'node:crypto';
import { certificatesOf, fingerprintOf, type Pair } from '../pki/index.ts';
import type { AuthorityState } from './authority-state.ts';
import type { Gate } from './gates.ts';
import type { Role } from './names.ts';
import type { Policy } from './policy.ts';

/** A TLS Secret that members or clients mount. */
export interface StoredLeaf {
  readonly pair: Pair;
  /** ca.crt: the trusted CAs. */
  readonly bundle: string;
  /** When the job last wrote it. */
  readonly writtenAt?: Date;
  /** The highest tls.certificateGeneration that it was issued for. Defaults to 1. */
  readonly generation?: number;
}

/** The state in the cluster's Secrets and ConfigMaps. */
export interface Observed {
  /** Undefined until the first installation writes it. */
  readonly policy: Policy | undefined;
  /** The CAs that the policy must list as retired. Secrets that still contain one count as missing. */
  readonly retiredCas: readonly string[];
  /** Whether both of the policy's ConfigMaps contain `policy` and `retiredCas`. */
  readonly isPolicySaved: boolean;
  /** When the job last wrote the policy. */
  readonly policyWrittenAt?: Date;
  /**
   * Whether the cluster state ConfigMap shows a bootstrapped cluster that is not a restore
   * placeholder.
   */
  readonly hasRecord: boolean;
  /** spec.replicas, or 0 if there is no StatefulSet. */
  readonly replicas: number;
  readonly authority: AuthorityState | undefined;
  readonly leaves: Readonly<Record<Role, StoredLeaf | undefined>>;
}

/** At most one write. After a crash, the next run observes the result and continues. */
export type Action =
  | { readonly kind: 'create-authority'; readonly generation: number }
  /** `adopted`: already trusted CAs, in PEM, whose keys the job does not have. */
  | {
      readonly kind: 'begin-rotation';
      readonly generation: number;
      readonly reason: string;
      readonly adopted?: string;
    }
  | { readonly kind: 'switch-authority' }
  | { readonly kind: 'end-rotation' }
  | {
      readonly kind: 'write-leaf';
      readonly role: Role;
      readonly reason: string;
      readonly signer: Pair;
      readonly bundle: string;
    }
  | {
      readonly kind: 'write-bundle';
      readonly role: Role;
      readonly leaf: StoredLeaf;
      readonly bundle: string;
    }
  | { readonly kind: 'set-policy'; readonly from: Policy | undefined; readonly policy: Policy }
  /** Wait for another component. */
  | { readonly kind: 'wait'; readonly message: string }
  /** The operator must fix something first. */
  | { readonly kind: 'fail'; readonly message: string }
  | { readonly kind: 'done' };

export interface Step {
  /** Must be met before the action. Undefined if the members need not be queried. */
  readonly gate?: Gate;
  /** The earliest time for the action. Clients cannot be queried, so they get a grace period. */
  readonly notBefore?: Date;
  readonly action: Action;
}

/** The certificates in a PEM text, or none if it is invalid. */
export function readableCertificates(pem: string): X509Certificate[] {
  try {
    return certificatesOf(pem);
  } catch {
    return [];
  }
}

export function leafFingerprint(leaf: StoredLeaf | undefined): string {
  const [first] = readableCertificates(leaf?.pair.certificate ?? '');
  return first === undefined ? '' : fingerprintOf(first);
}
