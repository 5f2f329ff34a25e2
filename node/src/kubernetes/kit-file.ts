// The jobs' configuration, as cluster-config/kit-file.ts derives it from kit.json in the
// <name>-config ConfigMap. The schema of cluster-config describes each setting.
import type { KitClient } from './kit-clients.ts';
import type { KitDestination } from './kit-destination.ts';
import type { TlsKeys } from './tls-keys.ts';

type TlsSecrets = Readonly<Record<'serverSecret' | 'peerSecret' | 'clientSecret', string>>;

/** Absent for a Secret whose entries have the usual names. */
type ProvidedKeys = Readonly<Partial<Record<'serverKeys' | 'peerKeys' | 'clientKeys', TlsKeys>>>;

/** Its Secrets are those that members and clients mount. Only the reconciler writes them. */
export interface KitTls extends TlsSecrets {
  readonly mode: 'plain' | 'server' | 'mutual';
  readonly issuer: 'self' | 'cert-manager' | 'provided';
  readonly caGeneration: number;
  /** Defaults to 1. */
  readonly certificateGeneration?: number;
  readonly caLifetimeDays: number;
  readonly certificateLifetimeDays: number;
  readonly extraSans: readonly string[];
  /** Set with that issuer. `issuerName` is '' if the kit asks cert-manager for a CA. */
  readonly certManager?: { readonly issuerName: string; readonly issuerKind: string };
  /** Set with that issuer, unless the mode is plain and the user has named no Secrets. */
  readonly provided?: TlsSecrets & ProvidedKeys;
  readonly trustBundle?: {
    readonly kind: 'ConfigMap' | 'Secret';
    readonly name: string;
    readonly key: string;
  };
  /** Defaults to the reconciler's flag. */
  readonly clientGraceSeconds?: number;
  /** Defaults to 0. */
  readonly oldCaIdleMinutes?: number;
  readonly rotateInBackground?: boolean;
  readonly pinIssuer?: boolean;
}

interface Metadata {
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
}

/** What the claims of members should be. Fields that have their default value are absent. */
interface KitStorage extends Metadata {
  /** A Kubernetes quantity, such as 8Gi. */
  readonly size: string;
  /** Defaults to 1. */
  readonly generation?: number;
  readonly class?: string;
}

/** What may loosen the policy that the destination has recorded. */
export interface KitLoosening {
  readonly allowShorterRetention?: boolean | undefined;
  readonly allowUnencrypted?: boolean | undefined;
  readonly retiredKeys?: readonly string[] | undefined;
}

export interface KitBackup extends KitLoosening {
  readonly destination: KitDestination;
  readonly retention: { readonly count: number; readonly days: number };
  /** '' disables client-side encryption. */
  readonly encryptionKeyFile: string;
  /** Absent if backups are not compressed. */
  readonly compression?: 'none' | 'zstd';
  readonly verify: boolean;
  readonly waitForRestore?: boolean;
  /** The oldest backups are deleted before their retention ends if the next one would not fit. */
  readonly pruneWhenFull?: boolean;
  /**
   * Set if the reconciler, not the deployment tool, creates and expands the backup volume.
   * `storageClass` is '' for the default one.
   */
  readonly claim?: { readonly size: string; readonly storageClass: string };
}

/** What it inherits from `backup` is already applied. */
interface KitSecondary extends Omit<KitBackup, 'waitForRestore' | 'pruneWhenFull' | 'claim'> {
  readonly maxAgeHours: number;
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

export interface KitFile {
  /** The StatefulSet name, which prefixes all other names. */
  readonly name: string;
  readonly namespace: string;
  readonly clusterDomain: string;
  readonly members: number;
  readonly stopped?: boolean;
  readonly common?: Metadata;
  readonly tls: KitTls;
  readonly storage: KitStorage;
  readonly backup: KitBackup | null;
  /** backup.secondary; absent when it is not set. */
  readonly secondaryBackup?: KitSecondary;
  /** bootstrap.from; absent when it is not set. */
  readonly bootstrap?: KitBootstrap;
  /** Absent when no client is declared. */
  readonly clients?: readonly KitClient[];
}

/** With `isSecondary`, `backup` holds the settings of the secondary destination. */
export type SelectedKit = KitFile & {
  readonly isSecondary?: true;
  /** With `isSecondary`, the settings of the first destination. */
  readonly firstBackup?: KitFile['backup'];
};
