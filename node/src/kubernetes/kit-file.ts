// kit.json: the jobs' configuration, written by the chart or the Pulumi program and mounted from
// the <name>-config ConfigMap. kit-reader.ts validates it.
import type { KitClient } from './kit-clients.ts';
import type { KitDestination } from './kit-destination.ts';
import type { KitStorage } from './kit-storage.ts';
import type { CommonMetadata } from './run-time-objects.ts';

export interface KitFile {
  /** The StatefulSet name, which prefixes all other names. */
  readonly name: string;
  readonly namespace: string;
  readonly clusterDomain: string;
  readonly members: number;
  readonly stopped?: boolean;
  readonly common?: CommonMetadata;
  readonly tls: KitTls;
  readonly storage: KitStorage;
  readonly backup: KitBackup | null;
  /** bootstrap.from; absent when it is not set. */
  readonly bootstrap?: KitBootstrap;
  /** Absent when no client is declared. */
  readonly clients?: readonly KitClient[];
}

/** Which state bootstrap.from selects at its destination. '' and 0 mean not set. */
export interface BootstrapPoint {
  /** Whose backups: `NAMESPACE/NAME`, or `NAME` outside Kubernetes. */
  readonly cluster: string;
  readonly name: string;
  readonly time: string;
  readonly revision: number;
  readonly timeline: string;
  readonly allowUnverified: boolean;
}

export interface KitBootstrap extends BootstrapPoint {
  readonly destination: KitDestination;
  /** '' when the source has no keys of its own. */
  readonly encryptionKeyFile: string;
}

export interface KitSecrets {
  readonly serverSecret: string;
  readonly peerSecret: string;
  readonly clientSecret: string;
}

export interface KitCertManager {
  /** '' if the kit asks cert-manager for a CA. */
  readonly issuerName: string;
  readonly issuerKind: string;
}

export interface KitTrustBundle {
  readonly kind: 'ConfigMap' | 'Secret';
  readonly name: string;
  readonly key: string;
}

/** Its Secrets are those that members and clients mount. Only the reconciler writes them. */
export interface KitTls extends KitSecrets {
  readonly mode: 'plain' | 'server' | 'mutual';
  readonly issuer: 'self' | 'cert-manager' | 'provided';
  /** Incremented by the user to rotate the CA. */
  readonly caGeneration: number;
  /** Incremented by the user to reissue the leaf certificates. Defaults to 1. */
  readonly certificateGeneration?: number;
  readonly caLifetimeDays: number;
  readonly certificateLifetimeDays: number;
  readonly extraSans: readonly string[];
  /** Set with that issuer, except by releases before 0.5, whose members mount the issuer's Secrets. */
  readonly certManager?: KitCertManager;
  readonly provided?: KitSecrets;
  /** Further CAs to trust. */
  readonly trustBundle?: KitTrustBundle;
  /**
   * How long a rotation waits for clients to load a Secret. Defaults to the reconciler's flag.
   */
  readonly clientGraceSeconds?: number;
  /** An old CA stays trusted until no client has used it for this long. */
  readonly oldCaIdleMinutes?: number;
  /** Deployments do not wait for the grace period of a rotation that disconnects nobody. */
  readonly rotateInBackground?: boolean;
  /** Members trust the CA that signed their certificate, and none above it. */
  readonly pinIssuer?: boolean;
}

export interface KitBackup {
  readonly destination: KitDestination;
  readonly retention: { readonly count: number; readonly days: number };
  /** '' disables client-side encryption. */
  readonly encryptionKeyFile: string;
  readonly verify: boolean;
  /** A new installation serves no clients until a backup is restored. */
  readonly waitForRestore?: boolean;
  /** The oldest backups are deleted before their retention ends if the next one would not fit. */
  readonly pruneWhenFull?: boolean;
  /**
   * Set if the reconciler, rather than the deployment tool, creates and expands the backup
   * volume.
   */
  readonly claim?: KitClaim;
}

export interface KitClaim {
  readonly size: string;
  /** '' is the default StorageClass. */
  readonly storageClass: string;
}
