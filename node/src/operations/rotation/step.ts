// The planner's input and output types.
import type { X509Certificate } from 'node:crypto';
import type { KitFile } from '../cluster-config/index.ts';
import type { Pair } from '../../foundation/pki/index.ts';
import type { AuthorityState } from './authority-state.ts';
import type { Leaves, StoredLeaf } from './certificates.ts';
import type { MemberConditions } from './gates.ts';
import type { Role } from './names.ts';
import type { Policy } from './policy.ts';
import type { Trust } from './trust.ts';

/** The state in the cluster's Secrets and ConfigMaps. */
export interface Observed {
  /** The TLS policy. Undefined until the first installation writes it. */
  readonly policy: Policy | undefined;
  readonly trust: Trust;
  /** Whether both of the policy's ConfigMaps contain `policy` and `trust`. */
  readonly isPolicySaved: boolean;
  /** When the reconciler last wrote the policy. */
  readonly policyWrittenAt?: Date;
  /** The highest tls.caGeneration that is recorded as applied. */
  readonly usedCaGeneration: number;
  /** The start of the ID of a retired CA that the operator wants to use again, or ''. */
  readonly reinstated: string;
  /**
   * Whether the cluster state ConfigMap shows a bootstrapped cluster that is not a restore
   * placeholder.
   */
  readonly hasRecord: boolean;
  /** spec.replicas, or 0 if there is no StatefulSet. */
  readonly replicas: number;
  /** What members and clients mount. */
  readonly leaves: Leaves;
  /** The Secret <name>-ca, unless the CA is the user's. */
  readonly authority: AuthorityState | undefined;
  /** The Secret <name>-ca-copy, which may be empty. */
  readonly caCopy: { readonly pair: Pair; readonly links: string };
  /** What cert-manager or the user supply. */
  readonly sources: Leaves;
  readonly probe: StoredLeaf | undefined;
  /** The text of tls.trustBundle, or '' if there is none. */
  readonly trustBundle: string;
}

/** A certificate of the issuer that must not be deployed. */
export interface Rejection {
  readonly role: Role;
  readonly message: string;
  /** No certificate is in use that could stay. */
  readonly isFirst: boolean;
}

export interface PlanInput {
  readonly kit: KitFile;
  readonly observed: Observed;
  readonly now: Date;
  /** How long clients may take to load an updated Secret. */
  readonly clientGraceMs: number;
  /** Whether anything has changed during this run. If so, it waits for the members to load it. */
  readonly changed: boolean;
  /** Fingerprints of leaf certificates that the operator wants replaced. */
  readonly retired?: readonly string[] | undefined;
  /** From issuers/review.ts. The built-in CA has none. */
  readonly rejections?: readonly Rejection[];
  /**
   * How far this run is in checking what cert-manager would sign next. Undefined if it does not.
   */
  readonly probe?: 'due' | 'requested' | undefined;
}

/** A new certificate: either the CA to sign it with, or the one that an issuer supplied. */
export type NewLeaf = { readonly signer: Pair } | { readonly pair: Pair };

/** At most one write. After a crash, the next run observes the result and continues. */
export type Action =
  | { readonly kind: 'create-authority'; readonly generation: number }
  /** `current` stays in the Secret, to issue certificates until the next CA is trusted. */
  | {
      readonly kind: 'create-next-authority';
      readonly current: Pair;
      readonly number: number;
      readonly generation: number;
      readonly isAutomatic: boolean;
      readonly reason: string;
    }
  | { readonly kind: 'switch-authority' }
  | { readonly kind: 'copy-ca'; readonly pair: Pair }
  | {
      readonly kind: 'link-ca';
      readonly signer: Pair;
      readonly ca: X509Certificate;
      /** The links to keep. */
      readonly earlier: readonly X509Certificate[];
    }
  /** Deletes a Secret of cert-manager, which then issues it again with a new key. */
  | { readonly kind: 'request-reissue'; readonly secret: string; readonly reason: string }
  /** `cas` names the CAs that the step is about. */
  | {
      readonly kind:
        | 'record-ca'
        | 'begin-rotation'
        | 'activate-ca'
        | 'announce-old-ca'
        | 'end-rotation'
        | 'reinstate';
      readonly trust: Trust;
      readonly cas: string;
      /** For `begin-rotation`: how it ends for clients. */
      readonly ending?: string;
    }
  | {
      readonly kind: 'write-leaf';
      readonly role: Role;
      readonly reason: string;
      readonly leaf: NewLeaf;
      readonly links: string;
      readonly bundle: string;
    }
  | {
      readonly kind: 'write-bundle';
      readonly role: Role;
      readonly pair: Pair;
      readonly links: string;
      readonly bundle: string;
    }
  | { readonly kind: 'set-policy'; readonly from: Policy | undefined; readonly policy: Policy }
  /** Wait for cert-manager, or for a step of the operator that must not hold up deployments. */
  | { readonly kind: 'wait'; readonly message: string; readonly isForOperator?: true }
  /** The operator must fix something first. */
  | { readonly kind: 'fail'; readonly message: string }
  | { readonly kind: 'done' };

export interface ClientWait {
  /** How long no client must have used the old CAs. With 0, they only get time to reconnect. */
  readonly idleMs: number;
  /** When the old CAs expire. */
  readonly until: Date;
}

export interface Step {
  /** Must be met before the action. Undefined if the members need not be queried. */
  readonly gate?: MemberConditions;
  /** The earliest time for the action. Clients cannot be queried, so they get a grace period. */
  readonly notBefore?: Date;
  /** Applies once the gate is met. */
  readonly clients?: ClientWait;
  /**
   * Set if a deployment need not wait for the grace period. It describes the wait for clients that
   * follows.
   */
  readonly inBackground?: ClientWait | undefined;
  /** What people must do because of this step. */
  readonly notice?: string | undefined;
  readonly action: Action;
}
