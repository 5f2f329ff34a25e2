/**
 * Workloads modeled on kube-apiserver: lease renewals, pods, watches and large lists. Also mass
 * lease expiry.
 */
import { fill, LONG_TIMEOUT_MS } from '../lib/generator.ts';
import { loadWorkload, scaledDuration } from '../workloads/kv.ts';
import type { Cluster, Workload } from '../lib/workload.ts';

const OBJECTS = 50_000;
/** 50,000 objects take about 50 MiB. */
const OBJECT_BYTES = 1_024;
const PAGE = 500;

const common = { members: 1, tls: false, short: false } as const;

export function kubernetesWorkloads(): Workload[] {
  return [
    profile(1),
    profile(3),
    capacity(1),
    capacity(3),
    list('list-50000-pages', PAGE, (scale) => Math.ceil(3 * (OBJECTS / PAGE) * scale)),
    list('list-50000-whole', 0, (scale) => Math.max(2, Math.ceil(12 * scale))),
    leaseExpiry(1),
    leaseExpiry(3),
  ];
}

/**
 * 5,000 nodes renew their leases every 10 s, 20 pods per second are created, updated and deleted,
 * and three API servers watch. The servers are warmed up first.
 */
function profile(members: 1 | 3): Workload {
  return {
    ...common,
    name: `kubernetes-profile-${members}m-mtls`,
    group: 'kubernetes',
    members,
    tls: true,
    ownCluster: { flags: [] },
    ...loadWorkload(
      'kubernetes-profile',
      100,
      // Ten seconds, in which each node renews its lease once.
      (scale) => Math.ceil(6_200 * scale),
      (scale) => ['--warm-up', String(Math.ceil(15_000 * scale))],
    ),
  };
}

/** Searches for the largest profile that the cluster sustains; see load/capacity.go. */
function capacity(members: 1 | 3): Workload {
  let pids: (number | undefined)[] = [];
  return {
    ...common,
    name: `kubernetes-capacity-${members}m-mtls`,
    group: 'kubernetes',
    members,
    tls: true,
    isLong: true,
    ownCluster: { flags: [] },
    ...loadWorkload(
      'kubernetes-capacity',
      100,
      () => 1,
      (scale) => [
        ...['--compaction-interval', scaledDuration(5, scale), '--pids', pids.join(',')],
        ...['--max-nodes', String(Math.ceil(300_000 * scale))],
      ],
      (cluster) => {
        pids = cluster.members.map((member) => member.pid);
        return Promise.resolve();
      },
      LONG_TIMEOUT_MS,
    ),
  };
}

/** Each listed key counts as an operation. The servers are warmed up with two runs. */
function list(name: string, limit: number, requests: (scale: number) => number): Workload {
  const filled = new WeakSet<Cluster>();
  return {
    ...common,
    name,
    group: 'list',
    ownCluster: { flags: [] },
    warmUp: 2,
    ...loadWorkload(
      'list',
      1,
      requests,
      ['--limit', String(limit), '--keys', String(OBJECTS)],
      async (cluster) => {
        if (filled.has(cluster)) return;
        filled.add(cluster);
        await fill(cluster, OBJECTS, OBJECT_BYTES);
      },
    ),
  };
}

/** 10,000 leases with one key each expire within a second. Each lease counts as an operation. */
function leaseExpiry(members: 1 | 3): Workload {
  return {
    ...common,
    name: `lease-mass-expiry-${members}m-plain`,
    group: 'lease-expiry',
    members,
    ownCluster: { flags: [] },
    ...loadWorkload('lease-expiry', 100, (scale) => Math.ceil(10_000 * scale), ['--ttl', '30s']),
  };
}
