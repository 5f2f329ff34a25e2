// A client on this machine, for the members on control plane nodes.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { scratchDirectory } from '../../support/paths.ts';
import type { Node } from './node.ts';

/** Uses the certificate of kubeadm's health checks. */
export async function clientOf(members: readonly Node[]): Promise<Client> {
  const directory = scratchDirectory('kubeadm');
  const copy = async (name: string): Promise<string> => {
    const path = join(directory, name);
    writeFileSync(path, await members[0]!.run(`cat /etc/kubernetes/pki/etcd/${name}`));
    return path;
  };
  const tls = {
    caFile: await copy('ca.crt'),
    certFile: await copy('healthcheck-client.crt'),
    keyFile: await copy('healthcheck-client.key'),
  };
  const endpoints = await Promise.all(members.map((member) => member.clientUrl()));
  return new Client({ endpoints, tls });
}
