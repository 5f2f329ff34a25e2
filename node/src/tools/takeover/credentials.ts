// The password and the token key of an etcd. Helm deletes Bitnami's Secrets during the upgrade, so
// Binnacle gets Secrets of its own with the same contents.
import type { Secret } from '../../operations/kubernetes/index.ts';
import type { Kubectl } from '../kubectl/index.ts';
import type { EtcdPod, SecretKey } from './etcd-pod.ts';

/** The keys of a Secret, with their bytes. */
export type Contents = Readonly<Record<string, Buffer>>;

export const loginSecret = (name: string): string => `${name}-login`;
export const tokenSecret = (name: string): string => `${name}-token-key`;

/** The options of --auth-token that name a file. */
const KEY_OPTION = /\b(priv-key|pub-key)=([^,]+)/g;

/** By option, the files that --auth-token names. */
export const tokenFiles = (pod: EtcdPod): [option: string, path: string][] =>
  [...pod.value('ETCD_AUTH_TOKEN').matchAll(KEY_OPTION)].map(([, option = '', path = '']) => [
    option,
    path,
  ]);

/** The value of --auth-token, with its keys in this directory. */
export const authTokenIn = (pod: EtcdPod, directory: string): string =>
  pod
    .value('ETCD_AUTH_TOKEN')
    .replaceAll(KEY_OPTION, (_, option) => `${option}=${directory}/${option}`);

export interface SecretReader {
  get(kind: 'secret', name: string): Promise<Pick<Secret, 'data'> | undefined>;
}

/** Empty if the Secret does not exist. */
export async function readSecret(kubectl: SecretReader, name: string): Promise<Contents> {
  const { data = {} } = (await kubectl.get('secret', name)) ?? {};
  const entries = Object.entries(data).map(([key, text]) => [key, Buffer.from(text, 'base64')]);
  return Object.fromEntries(entries) as Contents; // as mapped
}

/** Empty if it does not exist. */
export const readKey = async (
  kubectl: SecretReader,
  place: SecretKey | undefined,
): Promise<Buffer> =>
  (place && (await readSecret(kubectl, place.name))[place.key]) ?? Buffer.alloc(0);

/** A login that the user has provided takes precedence, because the password may have changed. */
export async function readLogin(
  kubectl: SecretReader,
  name: string,
  pod: EtcdPod,
): Promise<Contents | undefined> {
  const provided = await readSecret(kubectl, loginSecret(name));
  if (provided['password'] !== undefined) return provided;
  const stored = (await readKey(kubectl, pod.secretOfVariable('ETCD_ROOT_PASSWORD'))).toString();
  const password = stored.replace(/\n+$/, '') || pod.value('ETCD_ROOT_PASSWORD');
  if (password === '') return undefined;
  return { username: Buffer.from('root'), password: Buffer.from(password) };
}

/** By name, what Binnacle's Secrets must contain. A key that cannot be found is empty. */
export async function readCopies(kubectl: SecretReader, name: string, pod: EtcdPod) {
  const secrets = new Map<string, Contents>();
  const login = await readLogin(kubectl, name, pod);
  if (login !== undefined) secrets.set(loginSecret(name), login);
  const keys: Record<string, Buffer> = {};
  for (const [option, path] of tokenFiles(pod))
    keys[option] = await readKey(kubectl, pod.secretOfFile(path));
  if (Object.keys(keys).length > 0) secrets.set(tokenSecret(name), keys);
  return secrets;
}

/** Creates or replaces the Secrets. Their values go through stdin, which other users cannot see. */
export async function writeSecrets(kubectl: Kubectl, secrets: ReadonlyMap<string, Contents>) {
  for (const [name, contents] of secrets) {
    const entries = Object.entries(contents).map(([key, bytes]) => [key, bytes.toString('base64')]);
    const data: unknown = Object.fromEntries(entries);
    const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name }, data };
    const apply = ['apply', '--server-side', '--force-conflicts', '-f', '-'];
    await kubectl.run(apply, JSON.stringify(secret));
  }
}
