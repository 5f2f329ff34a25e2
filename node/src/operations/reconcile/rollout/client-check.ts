// Checks that a member serves clients: a linearizable read and a write on its client port, with the
// credentials that applications have.
import { isIPv6 } from 'node:net';
import { isEtcdError, messageOf } from '../../../foundation/base/index.ts';
import { Client, op, type ClientOptions } from '../../../foundation/client/index.ts';
import type { KitFile } from '../../cluster-config/index.ts';
import { loginIn, loginSecret } from '../clients/passwords.ts';
import { usesPasswords } from '../clients/secret-contents.ts';
import { observe, textsOf } from '../../rotation/index.ts';
import {
  CLIENT_PORT,
  SECRETS,
  isKubernetesError,
  shortServiceHost,
  type KitClient,
  type KitPermission,
  type ObjectApi,
} from '../../kubernetes/index.ts';

const TIMEOUT_MS = 3_000;
/** Each has a connection of its own, and the reconciler has little memory. */
const CALLERS_AT_ONCE = 8;
const ANY_KEY: KitPermission = { access: 'readwrite', key: 'binnacle-check' };
/** No application could work with a lower limit on the size of requests. */
const VALUE = new Uint8Array(256);

export interface Rejection {
  /** Names the credentials, such as `client shop`. */
  readonly caller: string;
  readonly message: string;
  /** One member can raise that alarm for all. */
  readonly isNoSpace: boolean;
}

/**
 * Returns the callers that the member at a pod IP does not serve.
 * @throws KubernetesError
 */
export type CheckClients = (kit: KitFile, address: string) => Promise<Rejection[]>;

interface Caller extends Omit<ClientOptions, 'endpoints'> {
  readonly name: string;
  readonly permissions: readonly KitPermission[];
}

export function clientCheck(api: ObjectApi, now: () => Date, port = CLIENT_PORT): CheckClients {
  return async (kit, address) => {
    const host = isIPv6(address) ? `[${address}]` : address;
    const callers = await callersOf(api, kit, now());
    const rejections: Rejection[] = [];
    while (callers.length > 0) {
      const batch = callers.splice(0, CALLERS_AT_ONCE);
      const results = await Promise.all(batch.map((one) => tryAs(one, `${host}:${port}`)));
      rejections.push(...results.filter((one) => one !== undefined));
    }
    return rejections;
  };
}

/** The write goes through Raft and every check, but its put is in the branch that is not taken. */
async function tryAs(
  { name: caller, permissions, ...options }: Caller,
  endpoint: string,
): Promise<Rejection | undefined> {
  const keyWithout = (access: KitPermission['access']): string | undefined => {
    const permission = permissions.find((one) => one.access !== access);
    return permission && (permission.key ?? `${permission.prefix}${ANY_KEY.key}`);
  };
  const readable = keyWithout('write');
  const writable = keyWithout('read');
  try {
    using client = new Client({ ...options, endpoints: [endpoint], timeoutMs: TIMEOUT_MS });
    if (readable !== undefined) await client.range(readable, { countOnly: true });
    if (writable !== undefined) await client.txn().elseDo(op.put(writable, VALUE)).commit();
    return undefined;
  } catch (error) {
    return { caller, message: messageOf(error), isNoSpace: isEtcdError(error, 'NoSpace') };
  }
}

/** The release's own credentials, and those of each declared client whose Secret has some. */
async function callersOf(api: ObjectApi, kit: KitFile, now: Date): Promise<Caller[]> {
  const { policy, leaves } = (await observe(api, kit, now)).observed;
  if (policy === undefined) return [];
  const tlsWith = (ca = '', certificate?: string, key?: string) => {
    if (policy.advertise === 'http') return {};
    const pair = certificate && key && { cert: Buffer.from(certificate), key: Buffer.from(key) };
    return { tls: { ca: Buffer.from(ca), serverName: shortServiceHost(kit), ...pair } };
  };
  const read = (namespace: string, name: string) =>
    api.find(SECRETS, { namespace: namespace || kit.namespace, name }).catch((error: unknown) => {
      // The clients' task reports a missing Role.
      if (isKubernetesError(error) && error.status === 403) return undefined;
      throw error;
    });

  const { bundle, pair } = leaves.client ?? {};
  const login = usesPasswords(kit, policy) ? await read('', loginSecret(kit)) : undefined;
  const release: Caller = {
    name: "the release's credentials",
    permissions: [ANY_KEY],
    ...tlsWith(bundle, pair?.certificate, pair?.key),
    ...(login && loginIn(login)),
  };
  const declared = async ({ name, namespace, secret, permissions }: KitClient) => {
    const texts = textsOf(await read(namespace, secret.name));
    const { ca, certificate, key } = secret.keys;
    const { ETCDCTL_USER: user, ETCDCTL_PASSWORD: password } = texts;
    const logsIn = user !== undefined && password !== undefined;
    if (!logsIn && texts[certificate] === undefined) return [];
    const tls = tlsWith(texts[ca], texts[certificate], texts[key]);
    return { name: `client ${name}`, permissions, ...tls, ...(logsIn && { user, password }) };
  };
  return [release, ...(await Promise.all((kit.clients ?? []).map(declared))).flat()];
}
