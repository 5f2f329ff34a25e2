// The Secrets behind generated passwords: the seed that they are derived from, and the login that
// the cluster's own jobs and tools use without mutual TLS.
import { randomBytes } from 'node:crypto';
import type { KitFile } from '../../cluster-config/index.ts';
import { WRITTEN_AT, base64, metadataOf, textsOf, writtenAt } from '../../rotation/index.ts';
import { SECRETS, isKubernetesError, type Secret, type ObjectApi } from '../../kubernetes/index.ts';
import { passwordOf } from './accounts.ts';
import { ROOT } from './store.ts';

export interface StoredLogin {
  readonly user: string;
  readonly password: string;
  /** When the reconciler created the login Secret, if pods may have been running without it. */
  readonly writtenAt: Date | undefined;
}

export const seedSecret = ({ name }: KitFile): string => `${name}-clients`;
export const loginSecret = ({ name }: KitFile): string => `${name}-login`;

/** Without clients, the reconciler has no access to the Secret and publishes no password. */
export async function ensureSeed(api: ObjectApi, kit: KitFile): Promise<string> {
  const fresh = randomBytes(32).toString('hex');
  if (kit.clients === undefined) return fresh;
  const { seed = '' } = textsOf(await ensureSecret(api, kit, seedSecret(kit), { seed: fresh }, {}));
  if (seed !== '') return seed;
  throw new Error(
    `Secret ${seedSecret(kit)} has no seed. Restore it, or delete it to generate new passwords`,
  );
}

/**
 * Returns the user's login, or generates one for root if the TLS mode requires it.
 * @param runningAt the current time, or undefined if no pod can have started yet
 */
export async function ensureLogin(
  api: ObjectApi,
  kit: KitFile,
  seed: string,
  runningAt: Date | undefined,
): Promise<StoredLogin | undefined> {
  const name = loginSecret(kit);
  const isNeeded = kit.tls.mode !== 'mutual';
  if (!isNeeded && kit.clients === undefined) return undefined;
  const texts = { username: ROOT, password: passwordOf(seed, ROOT) };
  const annotations = runningAt === undefined ? {} : { [WRITTEN_AT]: runningAt.toISOString() };
  const secret =
    isNeeded && kit.clients !== undefined
      ? await ensureSecret(api, kit, name, texts, annotations)
      : await api.find(SECRETS, { namespace: kit.namespace, name });
  if (secret === undefined) return undefined;
  const login = loginIn(secret);
  if (login.user === '' || login.password === '')
    throw new Error(`Secret ${name} needs the keys username and password. Add them, or delete it`);
  return { ...login, writtenAt: writtenAt(secret) };
}

/** Pods drop a trailing newline from the login, so the reconciler must do the same. */
export function loginIn(secret: Secret): Omit<StoredLogin, 'writtenAt'> {
  const read = (key: string): string => (textsOf(secret)[key] ?? '').replace(/\r?\n$/, '');
  return { user: read('username'), password: read('password') };
}

async function ensureSecret(
  api: ObjectApi,
  kit: KitFile,
  name: string,
  texts: Readonly<Record<string, string>>,
  annotations: Readonly<Record<string, string>>,
): Promise<Secret> {
  for (;;) {
    const found = await api.find(SECRETS, { namespace: kit.namespace, name });
    if (found !== undefined) return found;
    try {
      const metadata = metadataOf(kit, name, annotations);
      return await api.create(SECRETS, { metadata, type: 'Opaque', data: base64(texts) });
    } catch (error) {
      if (!isKubernetesError(error, 'AlreadyExists')) throw error;
    }
  }
}
