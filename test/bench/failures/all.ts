/** A real kube-apiserver under a light load, while one of its store's three members has a fault. */
import { sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { BadNetwork } from '../../chaos/network/bad-network.ts';
import { EtcdctlCluster, type EtcdctlClusterOptions } from '../../support/etcdctl-cluster.ts';
import type { ApiServer } from '../../support/api-server.ts';
import { apiServerVersion, startApiServer } from '../apiserver/api-server.ts';
import { leaderOf, moveLeaderTo } from '../lib/leader.ts';
import type { Sample, Workload } from '../lib/workload.ts';
import { FAILURE_CASES, type FailureCase } from './cases.ts';
import { LEADER, LOCAL, noFaultInjection } from './faults.ts';
import { runClients } from './load.ts';

const SECONDS = { warmUp: 4, before: 2, fault: 15, after: 5 } as const;

const networks = new WeakMap<EtcdctlCluster, BadNetwork>();
const apiServers = new WeakMap<EtcdctlCluster, ApiServer>();

function check(): void {
  apiServerVersion();
  const reason = noFaultInjection();
  if (reason !== undefined) throw new Error(`cannot inject faults: ${reason}`);
}

/** Each has its own cluster and API server, whose clients would otherwise avoid the last victim. */
export function failureWorkloads(): Workload[] {
  return FAILURE_CASES.map((failure) => ({
    name: failure.name,
    group: 'failure',
    members: 3,
    tls: true,
    short: false,
    isLong: true,
    setup: {
      title: failure.name,
      flags: ['--watch-progress-notify-interval', '5s'],
      isSimultaneous: true,
      check,
      open,
      start: (cluster) => start(cluster, failure),
      stop: async (cluster) => networks.get(cluster)?.close(),
    },
    prepare: async (cluster) => void (await runClients(apiServers.get(cluster)!, SECONDS.warmUp)),
    run: (cluster, scale) => measure(cluster, failure, SECONDS.fault * scale),
  }));
}

async function open(options: EtcdctlClusterOptions): Promise<EtcdctlCluster> {
  const network = await BadNetwork.start(options.members, 1);
  const hosts = Array.from({ length: options.members }, (_, index) => ({
    address: network.address(index),
    command: network.enter(index),
  }));
  const cluster = await EtcdctlCluster.start({ ...options, hosts }).catch(
    async (error: unknown) => {
      await network.close();
      throw error;
    },
  );
  networks.set(cluster, network);
  return cluster;
}

async function start(cluster: EtcdctlCluster, { endpoints }: FailureCase): Promise<void> {
  const urls = endpoints === 'all' ? cluster.endpoints : [cluster.endpoints[LOCAL]!];
  apiServers.set(cluster, await startApiServer(cluster, [], urls));
  await moveLeaderTo(cluster.members[LEADER]!, cluster);
}

async function measure(
  cluster: EtcdctlCluster,
  { fault }: FailureCase,
  seconds: number,
): Promise<Sample> {
  if ((await leaderOf(cluster)) !== cluster.members[LEADER])
    throw new Error('the leader changed before the fault. Repeat this workload on an idle machine');
  const inject = async (): Promise<void> => {
    const durationMs = Math.ceil(seconds * 1000);
    await sleep(SECONDS.before * 1000);
    const end = await fault({ cluster, network: networks.get(cluster)!, durationMs });
    await sleep(durationMs);
    await end();
  };
  const load = runClients(apiServers.get(cluster)!, SECONDS.before + seconds + SECONDS.after);
  return (await Promise.all([load, inject()]))[0];
}
