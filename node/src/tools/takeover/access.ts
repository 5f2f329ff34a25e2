// How this command connects to the member in a pod, which depends on what the pod runs.
import type { ClientOptions } from '../../foundation/client/index.ts';
import { USUAL_TLS_KEYS, type ConfigMap } from '../../operations/kubernetes/index.ts';
import { sourcesOf, tlsModeOf, type Source } from './certificates.ts';
import type { Takeover } from './context.ts';
import { readLogin, readSecret } from './credentials.ts';
import { hasContainer, type MemberPod } from './etcd-pod.ts';
import { tlsModeIn } from './upgrade.ts';
import { readEtcdPod } from './variables.ts';

export type Access = Pick<ClientOptions, 'tls' | 'user' | 'password'>;

export async function accessTo(takeover: Takeover, { spec }: MemberPod): Promise<Access> {
  const { name, kubectl } = takeover;
  const etcd = await readEtcdPod(kubectl, spec);
  const { username, password } = (await readLogin(kubectl, name, etcd)) ?? {};
  const login = username && password && { user: `${username}`, password: `${password}` };
  const isEtcd = hasContainer(spec, 'etcd');
  const mode = isEtcd
    ? tlsModeOf(etcd)
    : tlsModeIn(await kubectl.get<ConfigMap>('configmap', `${name}-tls`));
  if (mode === 'plain') return { ...login };
  const source = isEtcd ? sourcesOf(etcd, takeover).client : mountedClient(spec);
  const contents = source ? await readSecret(kubectl, source.secret) : {};
  const { certificate, key, ca } = source?.keys ?? USUAL_TLS_KEYS;
  const pair = { cert: contents[certificate], key: contents[key] };
  const identity = mode === 'mutual' && pair.cert && pair.key && { cert: pair.cert, key: pair.key };
  // The API server connects the port to that pod, whose certificate may be self-signed, or lack
  // the name localhost.
  const trust = isEtcd || !contents[ca] ? { insecureSkipVerify: true } : { ca: contents[ca] };
  return { ...login, tls: { ...trust, serverName: 'localhost', ...identity } };
}

function mountedClient({ volumes = [] }: MemberPod['spec']): Source | undefined {
  const found = volumes
    .flatMap(({ projected }) => projected?.sources ?? [])
    .find(({ secret }) => secret?.items?.some(({ path }) => path === 'client/tls.crt'));
  return found?.secret && { secret: found.secret.name, keys: USUAL_TLS_KEYS };
}
