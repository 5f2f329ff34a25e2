// Checks of `clients` that span several keys. The chart repeats them in _client-checks.tpl.
import {
  SECRET_ITEMS,
  issuedSecretName,
  reissuedSecretName,
  type KitClient,
  type KitPermission,
} from '../kubernetes/index.ts';
import { when, type KeyProblem } from './backup-checks.ts';
import { providedSecrets } from './provided-secrets.ts';
import type { ClusterConfig } from './shape.ts';
import { kitClientsOf } from './clients.ts';

const CLIENT_NAME = /^[a-z]([a-z0-9-]{0,38}[a-z0-9])?$/;
const INTERNAL_PREFIX = '_binnacle/';

/** @param namespace the cluster's, or '' if it is not known */
export function clientProblems(config: ClusterConfig, namespace: string): KeyProblem[] {
  const clients = kitClientsOf(config);
  return clients.flatMap((client, index) =>
    [
      ...identityProblems(config, client),
      ...permissionProblems(config, client),
      ...secretProblems(config, client),
      ...clients.slice(0, index).flatMap((other) => conflicts(client, other, namespace)),
    ].map(([path, message]): KeyProblem => [`clients.${client.name}${path}`, message]),
  );
}

export function clientWarnings(config: ClusterConfig): string[] {
  const clients = kitClientsOf(config);
  if (config.autoCompaction.mode !== 'none' || clients.some(({ compacts }) => compacts)) return [];
  return clients
    .filter(({ limits }) => limits.storedBytes !== undefined)
    .map(
      ({ name }) =>
        `clients.${name}.limits.storedBytes: counts history, and autoCompaction.mode is none, so a client that reaches it cannot write until you compact; set autoCompaction to {mode: periodic, retention: 1h}`,
    );
}

/**
 * Names of the kit's users and roles, and the common names of members on Kubernetes and locally.
 */
function isReserved(cluster: string, name: string): boolean {
  const own = ['binnacle-managed', 'binnacle-compaction', `${cluster}-server`, `${cluster}-peer`];
  return own.includes(name) || /^(root|m\d+)$/.test(name);
}

function identityProblems({ name: cluster, tls }: ClusterConfig, client: KitClient): KeyProblem[] {
  const { name, commonName } = client;
  const isProvided = tls.issuer === 'provided' && tls.mode === 'mutual';
  return [
    ...when(
      !CLIENT_NAME.test(name),
      '',
      'the name must be at most 40 lowercase letters, digits and dashes, and start with a letter',
    ),
    ...when(isReserved(cluster, name), '', 'the name is reserved; choose another name'),
    ...when(
      isProvided && commonName === '',
      '.commonName',
      "is required with tls.issuer: provided; set it to the common name of the client's certificate",
    ),
    ...when(
      tls.issuer !== 'provided' && commonName !== '',
      '.commonName',
      'has no effect unless tls.issuer is provided; remove it',
    ),
    ...when(
      isReserved(cluster, commonName),
      '.commonName',
      'the name is reserved; issue the certificate with another common name',
    ),
    ...when(
      commonName !== '' && client.credentialGeneration !== 1,
      '.credentialGeneration',
      'has no effect with commonName; to revoke a certificate, change commonName',
    ),
    ...when(
      client.compacts && tls.mode !== 'mutual',
      '.kubernetesApiServer',
      'requires tls.mode: mutual, because kube-apiserver cannot log in with a password',
    ),
  ];
}

function permissionProblems(config: ClusterConfig, client: KitClient): KeyProblem[] {
  const { permissions, limits } = client;
  const declared = config.clients[client.name]?.permissions.length;
  const found = [
    ...when(
      permissions.length === 0,
      '.permissions',
      'is empty; add an entry, for example {prefix: /shop/, access: readwrite}',
    ),
    ...when(
      (limits.keys ?? limits.storedBytes) !== undefined && quotaPrefixes(client).length === 0,
      '.limits',
      'keys and storedBytes apply to prefixes that the client can write, and it has none',
    ),
  ];
  for (const [index, permission] of permissions.entries()) {
    const path = index === declared ? '.kubernetesApiServer.prefix' : `.permissions.${index}`;
    const earlier = permissions
      .slice(0, index)
      .findIndex((other) => rangeProblem(other) === undefined && overlap(permission, other));
    const message =
      rangeProblem(permission) ??
      (earlier < 0 ? undefined : `overlaps permissions.${earlier}; list each key only once`);
    if (message !== undefined) found.push([path, message]);
  }
  return found;
}

function rangeProblem({ prefix, key, rangeEnd }: KitPermission): string | undefined {
  if (prefix === undefined ? key === undefined : (key ?? rangeEnd) !== undefined)
    return 'must have either prefix, key, or key and rangeEnd';
  const start = prefix ?? key ?? '';
  if (start === '') return 'the prefix or key is empty; a client that needs all keys can use root';
  if (start.startsWith(INTERNAL_PREFIX)) return `keys under ${INTERNAL_PREFIX} are reserved`;
  if (rangeEnd !== undefined && bytesOf(rangeEnd) <= bytesOf(start))
    return 'the range is empty; rangeEnd must sort after key';
  return undefined;
}

/** One character per byte, so that strings compare like keys. */
const bytesOf = (text: string): string => Buffer.from(text).toString('latin1');

/** UTF-8 has no byte 0xff, so it sorts after every key that can be declared under a prefix. */
function intervalOf({ prefix, key = '', rangeEnd }: KitPermission): [string, string] {
  if (prefix !== undefined) return [bytesOf(prefix), `${bytesOf(prefix)}\xff`];
  return [bytesOf(key), bytesOf(rangeEnd ?? `${key}\0`)];
}

function overlap(one: KitPermission, other: KitPermission): boolean {
  const [start, end] = intervalOf(one);
  const [otherStart, otherEnd] = intervalOf(other);
  return start < otherEnd && otherStart < end;
}

function quotaPrefixes({ permissions, limits }: KitClient): string[] {
  if ((limits.keys ?? limits.storedBytes) === undefined) return [];
  return permissions.flatMap(({ prefix, access }) => (access === 'read' ? [] : (prefix ?? [])));
}

function secretProblems(config: ClusterConfig, { secret }: KitClient): KeyProblem[] {
  const { name, tls, clients } = config;
  const suffixes = ['ca', 'server-tls', 'peer-tls', 'client-tls', 'login', 'clients'];
  for (const role of ['server', 'peer', 'client'])
    suffixes.push(`${role}-issued`, `${role}-active`);
  const own = [
    `${name}-probe-issued`,
    ...suffixes.map((suffix) => `${name}-${suffix}`),
    ...providedSecrets(tls.provided),
    ...Object.keys(clients).map((client) => issuedSecretName(name, client)),
    ...Object.keys(clients).map((client) => reissuedSecretName(name, client)),
  ];
  const found = when(
    own.includes(secret.name),
    '.secret.name',
    `the cluster uses the name ${secret.name} for its own Secret; choose another name`,
  );
  for (const [index, item] of SECRET_ITEMS.entries()) {
    const key = secret.keys[item];
    const same = SECRET_ITEMS.slice(0, index).find((other) => secret.keys[other] === key);
    const path = `.secret.keys.${item}`;
    if (same !== undefined) found.push([path, `is also the key of ${same}; choose another name`]);
    if (key.startsWith('ETCDCTL_'))
      found.push([
        path,
        'names that start with ETCDCTL_ are reserved; the Secret already has them',
      ]);
  }
  return found;
}

function conflicts(client: KitClient, other: KitClient, namespace: string): KeyProblem[] {
  const placeOf = (each: KitClient) => `${each.namespace || namespace}/${each.secret.name}`;
  // An API server's prefix is its last permission.
  const [own, others] = [client, other].map((each) =>
    each.compacts ? each.permissions.at(-1) : undefined,
  );
  return [
    ...when(
      placeOf(client) === placeOf(other),
      '.secret.name',
      `is also the Secret of client ${other.name}; give each client its own`,
    ),
    ...when(
      client.commonName !== '' && client.commonName === other.commonName,
      '.commonName',
      `is also the common name of client ${other.name}; give each client its own`,
    ),
    ...when(
      own !== undefined && others !== undefined && overlap(own, others),
      '.kubernetesApiServer.prefix',
      `overlaps the prefix of client ${other.name}; give each API server its own`,
    ),
    ...when(
      quotaPrefixes(client).some((prefix) => quotaPrefixes(other).includes(prefix)),
      '.limits',
      `client ${other.name} sets a quota on the same prefix; keep only one`,
    ),
  ];
}
