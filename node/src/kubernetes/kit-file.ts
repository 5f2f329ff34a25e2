// kit.json: the jobs' configuration, written by the chart or the Pulumi program and mounted from
// the <name>-config ConfigMap.
import { readTextFile } from '../platform/user-files.ts';
import { parseClient, type KitClient } from './kit-clients.ts';
import { parseDestination, type KitDestination } from './kit-destination.ts';
import { Fields, KitFileError } from './kit-fields.ts';
import { parseStorage, type KitStorage } from './kit-storage.ts';

export { KitFileError };

export interface KitFile {
  /** The StatefulSet name, which prefixes all other names. */
  readonly name: string;
  readonly namespace: string;
  readonly clusterDomain: string;
  readonly members: number;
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

/** Its Secrets are those that members and clients mount. Only the reconcile job writes them. */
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
   * How long a rotation waits for clients to load a Secret. Defaults to the reconcile job's flag.
   */
  readonly clientGraceSeconds?: number;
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
   * Set if the reconcile job, rather than the deployment tool, creates and expands the backup
   * volume.
   */
  readonly claim?: KitClaim;
}

export interface KitClaim {
  readonly size: string;
  /** '' is the default StorageClass. */
  readonly storageClass: string;
}

/**
 * The pod's namespace takes precedence, because in a copied namespace the file still names the
 * original.
 * @throws KitFileError
 */
export async function readKitFile(path: string, podNamespace?: string): Promise<KitFile> {
  let text: string;
  try {
    text = await readTextFile(path, 'configuration');
  } catch (error) {
    throw new KitFileError(
      path,
      `cannot be read: ${String(error)}. Is ConfigMap <name>-config mounted?`,
    );
  }
  const kit = parseKitFile(text, path);
  return podNamespace ? { ...kit, namespace: podNamespace } : kit;
}

/** `path` is used in error messages. @throws KitFileError */
export function parseKitFile(text: string, path: string): KitFile {
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch (error) {
    throw new KitFileError(path, `is not JSON: ${String(error)}`);
  }
  const kit = new Fields(json, path, '');
  const backup = kit.optional('backup');
  const bootstrap = kit.optional('bootstrap');
  return {
    name: kit.text('name'),
    namespace: kit.text('namespace'),
    clusterDomain: kit.text('clusterDomain'),
    members: kit.count('members', 1),
    tls: parseTls(kit.object('tls')),
    storage: parseStorage(kit.object('storage')),
    backup: backup === undefined ? null : parseBackup(backup),
    ...(bootstrap !== undefined && { bootstrap: parseBootstrap(bootstrap) }),
    ...(kit.has('clients') && { clients: kit.objects('clients').map(parseClient) }),
  };
}

function parseSecrets(secrets: Fields): KitSecrets {
  return {
    serverSecret: secrets.text('serverSecret'),
    peerSecret: secrets.text('peerSecret'),
    clientSecret: secrets.text('clientSecret'),
  };
}

function parseTls(tls: Fields): KitTls {
  const certManager = tls.optional('certManager');
  const provided = tls.optional('provided');
  const bundle = tls.optional('trustBundle');
  return {
    mode: tls.oneOf('mode', ['plain', 'server', 'mutual']),
    issuer: tls.oneOf('issuer', ['self', 'cert-manager', 'provided']),
    caGeneration: tls.count('caGeneration', 1),
    caLifetimeDays: tls.count('caLifetimeDays', 1),
    certificateLifetimeDays: tls.count('certificateLifetimeDays', 1),
    extraSans: tls.texts('extraSans'),
    ...parseSecrets(tls),
    ...(certManager !== undefined && {
      certManager: {
        issuerName: certManager.text('issuerName', true),
        issuerKind: certManager.text('issuerKind'),
      },
    }),
    ...(provided !== undefined && { provided: parseSecrets(provided) }),
    ...(bundle !== undefined && {
      trustBundle: {
        kind: bundle.oneOf('kind', ['ConfigMap', 'Secret']),
        name: bundle.text('name'),
        key: bundle.text('key'),
      },
    }),
    ...(tls.has('certificateGeneration') && {
      certificateGeneration: tls.count('certificateGeneration', 1),
    }),
    ...(tls.has('clientGraceSeconds') && {
      clientGraceSeconds: tls.count('clientGraceSeconds', 0),
    }),
  };
}

function parseBackup(backup: Fields): KitBackup {
  const retention = backup.object('retention');
  const claim = backup.optional('claim');
  return {
    destination: parseDestination(backup.object('destination')),
    retention: { count: retention.count('count', 0), days: retention.count('days', 0) },
    encryptionKeyFile: backup.text('encryptionKeyFile', true),
    verify: backup.flag('verify'),
    ...(backup.has('waitForRestore') && { waitForRestore: backup.flag('waitForRestore') }),
    ...(backup.has('pruneWhenFull') && { pruneWhenFull: backup.flag('pruneWhenFull') }),
    ...(claim !== undefined && {
      claim: { size: claim.text('size'), storageClass: claim.text('storageClass', true) },
    }),
  };
}

function parseBootstrap(from: Fields): KitBootstrap {
  return {
    destination: parseDestination(from.object('destination')),
    encryptionKeyFile: from.text('encryptionKeyFile', true),
    cluster: from.text('cluster', true),
    name: from.text('name', true),
    time: from.text('time', true),
    revision: from.count('revision', 0),
    timeline: from.text('timeline', true),
    allowUnverified: from.flag('allowUnverified'),
  };
}
