// What only the API server can tell `binnacle doctor` in a member's pod without a member list:
// the members' addresses, and the last promotion.
import type { Promotion } from '../../operations/standby-state/index.ts';
import {
  CLIENT_PORT,
  KubernetesApi,
  RecordStore,
  STATEFUL_SETS,
  clusterDomainIn,
  podHosts,
} from '../../operations/kubernetes/index.ts';

const API_TIMEOUT_MS = 3_000;

export interface OwnCluster {
  /** The client address of each member, without a scheme. */
  readonly addresses: readonly string[];
  readonly promotion: Promotion | undefined;
}

/** Undefined outside a member's pod, or if the API server does not respond. */
export async function observeOwnCluster(): Promise<OwnCluster | undefined> {
  const { POD_NAMESPACE: namespace, POD_NAME: pod = '' } = process.env;
  const name = /^(.+)-\d$/.exec(pod)?.[1];
  if (namespace === undefined || name === undefined) return undefined;
  try {
    const api = KubernetesApi.fromPod(undefined, API_TIMEOUT_MS);
    return await readOwnCluster(api, namespace, name).finally(() => api.close());
  } catch {
    return undefined;
  }
}

async function readOwnCluster(
  api: KubernetesApi,
  namespace: string,
  name: string,
): Promise<OwnCluster> {
  const [record, set] = await Promise.all([
    new RecordStore(api, { namespace, statefulSet: name }).read(),
    api.find(STATEFUL_SETS, { namespace, name }),
  ]);
  const clusterDomain = clusterDomainIn(set?.spec?.template?.spec?.containers?.[0]?.args);
  const hosts = podHosts({ name, namespace, clusterDomain }, set?.spec?.replicas ?? 0);
  return {
    addresses: hosts.map((host) => `${host}:${CLIENT_PORT}`),
    promotion: record?.standby?.promotion,
  };
}
