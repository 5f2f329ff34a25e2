// Writes to an installation through its Service, with the root certificate.
import { Writer } from '../../support/writer.ts';
import { ApplicationAccess } from '../kit/access.ts';
import type { Kubectl } from '../kit/kubectl.ts';

export interface ServiceLoad extends AsyncDisposable {
  readonly writer: Writer;
  /** Where the host reaches the client Service. */
  readonly endpoint: string;
}

/**
 * Cluster IPs are unreachable from the host, and a port-forward ends with its pod.
 * @returns the node port
 */
async function exposeOnNodes(kubectl: Kubectl): Promise<number> {
  const service = await kubectl.get<{ spec: { selector: unknown } }>('service', 'binnacle');
  await kubectl.apply({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'test-writer' },
    spec: { type: 'NodePort', selector: service?.spec.selector, ports: [{ port: 2379 }] },
  });
  const field = 'jsonpath={.spec.ports[0].nodePort}';
  return Number(await kubectl.run('get', 'service', 'test-writer', '-o', field));
}

/** @param directory for the client certificates */
export async function startLoad(kubectl: Kubectl, directory: string): Promise<ServiceLoad> {
  const address = 'jsonpath={.items[0].status.addresses[?(@.type=="InternalIP")].address}';
  const controlPlane = ['nodes', '-l', 'node-role.kubernetes.io/control-plane'];
  const host = await kubectl.run('get', ...controlPlane, '-o', address);
  const access = new ApplicationAccess(kubectl, 'binnacle', directory, true);
  await access.start({ host, port: await exposeOnNodes(kubectl) });
  const client = access.client();
  const beforeWrite = (): void => access.refresh();
  const writer = new Writer(client, { pauseMs: 150, timeoutMs: 4_000, beforeWrite });
  return {
    writer,
    endpoint: access.urlOf(host),
    async [Symbol.asyncDispose]() {
      await writer.stop();
      client.close();
      await access.stop();
    },
  };
}
