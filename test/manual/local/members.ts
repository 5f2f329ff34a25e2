// Members as processes on loopback, which the reader's shell reaches through the first one.
import { Client } from '../../../node/src/foundation/client/index.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { startCluster, type ClusterOptions, type TestCluster } from '../../support/cluster.ts';
import { WAIT_MS, type Reader } from '../reader.ts';

type Reachable = Pick<TestCluster, 'endpoints'>;

export async function startMembers(reader: Reader, options: ClusterOptions): Promise<TestCluster> {
  const cluster = await startCluster({ ...options, startTimeoutMs: WAIT_MS });
  reader.defer(() => cluster.stop());
  reader.env['ETCDCTL_ENDPOINTS'] = cluster.member(0).clientUrl;
  return cluster;
}

/** With a new client each time, because restores replace the cluster. */
export async function withClient<T>(
  { endpoints }: Reachable,
  work: (client: Client) => Promise<T>,
): Promise<T> {
  using client = new Client({ endpoints });
  return await eventually('a response', () => work(client), WAIT_MS);
}

export const put = (cluster: Reachable, key: string, value: string) =>
  withClient(cluster, (client) => client.put(key, value));

/** The keys that start with a slash. */
export async function dataOf(cluster: Reachable): Promise<Record<string, string>> {
  const { kvs } = await withClient(cluster, (client) => client.range('/', { prefix: true }));
  return Object.fromEntries(kvs.map((kv) => [kv.keyText(), kv.text()]));
}
