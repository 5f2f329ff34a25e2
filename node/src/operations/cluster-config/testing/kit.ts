// The default configuration for tests.
import type { KitBackup, KitFile, KitTls } from '../index.ts';
import { defaultKitFile } from '../kit-file.ts';
import type { KitClient, KitDestination } from '../../kubernetes/index.ts';

export const START_MS = Date.parse('2026-01-01T00:00:00Z');

const DEFAULTS = defaultKitFile('binnacle', 'c');

/** A rotation waits for no client, and the task's options set its grace period. */
export function testKit(tls: Partial<KitTls> = {}, members: number = 3): KitFile {
  const { clientGraceSeconds: _, ...defaults } = DEFAULTS.tls;
  return {
    ...DEFAULTS,
    members,
    tls: { ...defaults, oldCaIdleMinutes: 0, rotateInBackground: false, ...tls },
  };
}

/** By default, it can read and write the prefix `/NAME/`. */
export function testClient(client: Partial<KitClient> & Pick<KitClient, 'name'>): KitClient {
  const keys = {
    ca: 'ca.crt',
    certificate: 'tls.crt',
    key: 'tls.key',
    endpoints: 'endpoints',
    username: 'username',
    password: 'password',
  };
  return {
    namespace: '',
    commonName: '',
    credentialGeneration: 1,
    permissions: [{ prefix: `/${client.name}/`, access: 'readwrite' }],
    limits: {},
    compacts: false,
    secret: { name: `binnacle-${client.name}`, mountPath: '/nonexistent', keys },
    ...client,
  };
}

function destinationJson({ kind, ...place }: KitDestination, isOwnVolume = false) {
  if (kind !== 'volume') return { kind, [kind]: place };
  return { kind: isOwnVolume ? 'volume' : 'directory', ...place };
}

function backupJson({ destination, encryptionKeyFile, pruneWhenFull, ...others }: KitBackup) {
  return {
    ...others,
    destination: destinationJson(destination, pruneWhenFull),
    encryption: { keyFile: encryptionKeyFile },
  };
}

/** The text of a kit.json from which jobs derive `kit`, which must not have `bootstrap`. */
export function kitJson(kit: KitFile, clientGraceSeconds = 0): string {
  const { name, namespace, clusterDomain, storage, backup, secondaryBackup, clients = [] } = kit;
  const secondary = secondaryBackup && backupJson(secondaryBackup);
  return JSON.stringify({
    installer: { name, namespace, storageClass: storage.class, backupClaim: backup?.claim },
    members: kit.members,
    stopped: kit.stopped,
    commonLabels: kit.common?.labels,
    commonAnnotations: kit.common?.annotations,
    storage,
    tls: { clientGraceSeconds, clusterDomain, ...kit.tls },
    backup: backup ? { enabled: true, ...backupJson(backup), secondary } : undefined,
    clients: Object.fromEntries(clients.map((client) => [client.name, clientJson(client)])),
  });
}

/** The last permission of a client that compacts is that of its API server. */
function clientJson({ compacts, permissions, ...others }: KitClient) {
  if (!compacts) return { ...others, permissions };
  const { prefix } = permissions.at(-1)!;
  return { ...others, permissions: permissions.slice(0, -1), kubernetesApiServer: { prefix } };
}
