// The password, the token key and the certificates of an etcd. Helm deletes Bitnami's Secrets during
// the upgrade, so Binnacle gets Secrets of its own with the same contents.
import type { ClientOptions } from '../../client/index.ts';
import type { Secret } from '../../kubernetes/index.ts';
import type { Kubectl } from '../kubectl.ts';
import type { EtcdPod, SecretKey } from './etcd-pod.ts';

export const TLS_ROLES = ['server', 'peer', 'client'] as const;
export type TlsRole = (typeof TLS_ROLES)[number];
export type TlsMode = 'plain' | 'server' | 'mutual';

/** The keys of a Secret, with their decoded values. */
export type Contents = Readonly<Record<string, string>>;

export interface Credentials {
  readonly mode: TlsMode;
  /** By name: what Binnacle's Secrets must contain. */
  readonly secrets: ReadonlyMap<string, Contents>;
  /** By role: the Secret that each certificate comes from. */
  readonly sources: Readonly<Partial<Record<TlsRole, string>>>;
}

export const loginSecret = (name: string): string => `${name}-login`;
export const tokenSecret = (name: string): string => `${name}-token-key`;
export const tlsSecret = (name: string, role: TlsRole): string => `${name}-etcd-${role}`;

/** The options of --auth-token that name a file. */
const KEY_OPTION = /\b(priv-key|pub-key)=([^,]+)/g;

/** The value of --auth-token, with its keys in this directory. */
export const authTokenIn = (pod: EtcdPod, directory: string): string =>
  pod
    .value('ETCD_AUTH_TOKEN')
    .replaceAll(KEY_OPTION, (_, option) => `${option}=${directory}/${option}`);

/** Empty if the Secret does not exist. */
export async function readSecret(kubectl: Kubectl, name: string): Promise<Contents> {
  const { data = {} } = (await kubectl.get<Secret>('secret', name)) ?? {};
  const decoded = (text: string): string => Buffer.from(text, 'base64').toString();
  return Object.fromEntries(Object.entries(data).map(([key, text]) => [key, decoded(text)]));
}

/** Whatever cannot be found is '', which the checks then report. */
export async function readCredentials(
  kubectl: Kubectl,
  name: string,
  pod: EtcdPod,
  clientSecret: string,
): Promise<Credentials> {
  const read = async (place: SecretKey | undefined): Promise<string> =>
    place === undefined ? '' : ((await readSecret(kubectl, place.name))[place.key] ?? '');
  const secrets = new Map<string, Contents>();

  // A login that the user has provided takes precedence, because the password may have changed.
  const provided = await readSecret(kubectl, loginSecret(name));
  const stored = await read(pod.secretOfVariable('ETCD_ROOT_PASSWORD'));
  const password = stored.replace(/\n+$/, '') || pod.value('ETCD_ROOT_PASSWORD');
  if (provided['password'] !== undefined) secrets.set(loginSecret(name), provided);
  else if (password !== '') secrets.set(loginSecret(name), { username: 'root', password });

  const keys: Record<string, string> = {};
  for (const [, option = '', path = ''] of pod.value('ETCD_AUTH_TOKEN').matchAll(KEY_OPTION))
    keys[option] = await read(pod.secretOfFile(path));
  if (Object.keys(keys).length > 0 && secrets.size > 0) secrets.set(tokenSecret(name), keys);

  if (pod.value('ETCD_CERT_FILE') === '') return { mode: 'plain', secrets, sources: {} };
  const sources: Partial<Record<TlsRole, string>> = {};
  for (const role of ['server', 'peer'] as const) {
    const prefix = role === 'peer' ? 'ETCD_PEER_' : 'ETCD_';
    const fileOf = (variable: string) => pod.secretOfFile(pod.value(prefix + variable));
    const certificate = fileOf('CERT_FILE');
    const ca = fileOf('TRUSTED_CA_FILE') ?? (certificate && { ...certificate, key: 'ca.crt' });
    sources[role] = certificate?.name ?? '';
    secrets.set(tlsSecret(name, role), {
      'tls.crt': await read(certificate),
      'tls.key': await read(fileOf('KEY_FILE')),
      'ca.crt': await read(ca),
    });
  }
  sources.client = clientSecret || (sources.server ?? '');
  const own = secrets.get(tlsSecret(name, 'server')) ?? {};
  secrets.set(
    tlsSecret(name, 'client'),
    clientSecret ? await readSecret(kubectl, clientSecret) : own,
  );
  // etcd requires client certificates as soon as it has a CA for them.
  const isMutual = pod.isOn('ETCD_CLIENT_CERT_AUTH') || pod.value('ETCD_TRUSTED_CA_FILE') !== '';
  return { mode: isMutual ? 'mutual' : 'server', secrets, sources };
}

export type Access = Pick<ClientOptions, 'tls' | 'user' | 'password'>;

/** How this command connects to the members. */
export async function accessOf(
  name: string,
  mode: TlsMode,
  read: (secret: string) => Promise<Contents | undefined> | Contents | undefined,
): Promise<Access> {
  const { username: user, password } = (await read(loginSecret(name))) ?? {};
  const login = user === undefined || password === undefined ? {} : { user, password };
  if (mode === 'plain') return login;
  const client = (await read(tlsSecret(name, 'client'))) ?? {};
  const pem = (key: string): Buffer => Buffer.from(client[key] ?? '');
  const identity = mode === 'mutual' && { cert: pem('tls.crt'), key: pem('tls.key') };
  return { ...login, tls: { ca: pem('ca.crt'), serverName: 'localhost', ...identity } };
}

/** Creates or replaces the Secrets. Their values go through stdin, which other users cannot see. */
export async function writeSecrets(
  kubectl: Kubectl,
  secrets: Credentials['secrets'],
): Promise<void> {
  for (const [name, stringData] of secrets) {
    const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name }, stringData };
    const apply = ['apply', '--server-side', '--force-conflicts', '-f', '-'];
    await kubectl.run(apply, JSON.stringify(secret));
  }
}
