// The state of a local cluster, as `binnacle doctor` derives it.
import { Client } from '../../foundation/client/index.ts';
import { clusterState, diagnose, type ClusterState } from '../status/index.ts';
import { observe, type Connection } from '../status/observe.ts';
import { clientOptionsOf, type ClientConnection } from './member-flags.ts';

export async function observeState(access: ClientConnection): Promise<ClusterState> {
  const options = clientOptionsOf(access);
  const cluster: Connection = {
    endpoints: access.endpoints,
    tls: options.tls,
    hasOwnCertificate: options.tls !== undefined,
    async withClient(work, endpoints = access.endpoints) {
      using client = new Client({ ...options, endpoints });
      return await work(client);
    },
  };
  const seen = await observe(cluster, { withHash: false, backupStatusFile: '' });
  return clusterState(seen, diagnose(seen));
}
