// The jobs' configuration: the validated settings with their defaults, and what kit-file.ts derives
// from them. A key of the schema is part of these types unless it is named here.
import type { KitClient, KitDestination } from '../kubernetes/index.ts';
import type { JobSection, JobSettings } from './job-settings.ts';
import type { ProvidedSecrets } from './provided-secrets.ts';

type Tls = JobSection<'tls'>;
type Backup = JobSection<'backup'>;

type TlsSecrets = Readonly<Record<'serverSecret' | 'peerSecret' | 'clientSecret', string>>;

type DerivedTls = 'clusterDomain' | 'pinIssuer' | 'certManager' | 'provided' | 'trustBundle';

/** Its Secrets are those that members and clients mount. Only the reconciler writes them. */
export interface KitTls extends Omit<Tls, DerivedTls | 'clientGraceSeconds'>, TlsSecrets {
  readonly pinIssuer: boolean;
  /** Set with that issuer. `issuerName` is '' if cert-manager creates the CA. */
  readonly certManager?: { readonly issuerName: string; readonly issuerKind: string };
  /** Set with that issuer, unless the mode is plain and the user has named no Secrets. */
  readonly provided?: ProvidedSecrets;
  /** Absent when it is not set. */
  readonly trustBundle?: Tls['trustBundle'];
  /** Without it, the reconciler's option applies. */
  readonly clientGraceSeconds?: number;
}

/** What may loosen the policy that the destination has recorded. */
export interface KitLoosening {
  readonly allowShorterRetention?: boolean | undefined;
  readonly allowUnencrypted?: boolean | undefined;
  readonly retiredKeys?: readonly string[] | undefined;
}

type DerivedBackup = 'enabled' | 'destination' | 'encryption' | 'secondary';

export interface KitBackup extends Omit<Backup, DerivedBackup | 'waitForRestore'> {
  readonly destination: KitDestination;
  /** '' disables client-side encryption. */
  readonly encryptionKeyFile: string;
  /** Only the first destination has this and the following fields. */
  readonly waitForRestore?: boolean;
  /** The oldest backups are deleted before their retention ends if the next one would not fit. */
  readonly pruneWhenFull?: boolean;
  readonly claim?: NonNullable<JobSettings['installer']['backupClaim']>;
}

/** What it inherits from `backup` is already applied. */
interface KitSecondary extends Omit<KitBackup, 'waitForRestore' | 'pruneWhenFull' | 'claim'> {
  readonly maxAgeHours: number;
}

type From = Readonly<JobSettings['bootstrap']['from']>;

/** Which state bootstrap.from selects at its destination. '' and 0 mean not set. */
export interface BootstrapPoint extends Omit<From, 'destination' | 'encryption'> {
  readonly allowUnverified: boolean;
}

export interface KitBootstrap extends BootstrapPoint {
  readonly destination: KitDestination;
  /** '' when the source has no keys of its own. */
  readonly encryptionKeyFile: string;
}

export interface KitFile extends Readonly<Pick<JobSettings, 'members' | 'stopped'>> {
  /** The StatefulSet name, which prefixes all other names. */
  readonly name: string;
  readonly namespace: string;
  readonly clusterDomain: string;
  /** commonLabels and commonAnnotations; absent when neither is set. */
  readonly common?: Partial<Pick<JobSection<'storage'>, 'labels' | 'annotations'>>;
  readonly tls: KitTls;
  /** `class` is the one that the installer has resolved. */
  readonly storage: JobSection<'storage'> & { readonly class: string };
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
