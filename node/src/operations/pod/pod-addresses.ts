// Resolves the current addresses of other pods. A recreated pod has a new address, but DNS returns
// the old one for up to 30 s (`ttl 30` and `cache 30` in kubeadm's Corefile), which is longer than
// a whole rolling restart.
import { isIP, type LookupFunction } from 'node:net';
import { waitAtMost, type Clock } from '../../foundation/base/index.ts';
import { PODS, type KubernetesApi } from '../kubernetes/index.ts';
import { resolver } from '../../foundation/platform/dns/resolver.ts';
import type { Pods } from './pods.ts';

/** Caches lookups, because a member that is down is redialed several times a second. */
const CACHE_TTL_MS = 1_000;
/**
 * Falls back to DNS after this long: the API server may be down, or may depend on this cluster. The
 * dial timeout is one second.
 */
const API_TIMEOUT_MS = 500;

interface Known {
  readonly address: Promise<string | undefined>;
  readonly atMs: number;
}

/**
 * A lookup function for net.connect that resolves the StatefulSet's pods through the API server,
 * falling back to DNS.
 */
export function podLookup(api: KubernetesApi, pods: Pods, clock: Clock): LookupFunction {
  const known = new Map<string, Known>();
  const addressOf = (host: string): Promise<string | undefined> => {
    const nowMs = clock.monotonicMs();
    const before = known.get(host);
    if (before !== undefined && nowMs - before.atMs < CACHE_TTL_MS) return before.address;
    const address = waitAtMost(clock, API_TIMEOUT_MS, podAddress(api, pods, host));
    known.set(host, { address, atMs: nowMs });
    return address;
  };
  return (host, options, found) => {
    void addressOf(host).then((address) => {
      if (address === undefined) resolver.lookup(host, options, found);
      else if (options.all === true) found(null, [{ address, family: isIP(address) }]);
      else found(null, address, isIP(address));
    });
  };
}

/**
 * Returns undefined if the host is not one of our pods, the pod has no address, or the request
 * fails.
 */
async function podAddress(
  api: KubernetesApi,
  pods: Pods,
  host: string,
): Promise<string | undefined> {
  const ordinal = pods.ordinalOf({ name: '', peerUrls: [`http://${host}`] });
  if (ordinal === undefined) return undefined;
  const name = { namespace: pods.namespace, name: pods.nameOf(ordinal) };
  const pod = await api.find(PODS, name).catch(() => undefined);
  return pod?.status?.podIP;
}
