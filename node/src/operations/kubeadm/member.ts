// Finds the member that kubeadm runs on this node, or in this container, and its certificates.
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { messageOf } from '../../foundation/base/index.ts';
import { nodeFiles, type NodeFiles } from './node-files.ts';
import { hasLocalCluster, nodePaths, podFlags, type PodFlags } from './pod-flags.ts';

interface CertificateFiles {
  readonly caFile: string;
  readonly certFile: string;
  readonly keyFile: string;
}

export interface KubeadmMember {
  readonly endpoint: string;
  /** Every URL that reaches this member, including `endpoint`. */
  readonly clientUrls: readonly string[];
  readonly client: CertificateFiles;
  readonly peer: CertificateFiles;
  readonly files: NodeFiles;
  /** Empty if the manifest was moved elsewhere. */
  readonly flags: PodFlags;
}

const DEFAULT_ENDPOINT = 'https://127.0.0.1:2379';
const LOOPBACK = /^https:\/\/(?:127\.0\.0\.1|\[::1\]|localhost):/;

/** Undefined unless kubeadm's etcd certificates are here. The member may be stopped, or be etcd. */
export function kubeadmMember(paths = nodePaths()): KubeadmMember | undefined {
  const flags = podFlags(paths, 'etcd.yaml', 'trusted-ca-file');
  const caFile = flags.get('trusted-ca-file') ?? join(paths.kubernetesDir, 'pki/etcd/ca.crt');
  const file = (name: string): string => join(dirname(caFile), name);
  const files = nodeFiles(caFile);
  if (files === undefined || hasLocalCluster(paths)) return undefined;
  const urls = (flag: string): string[] =>
    (flags.get(flag) ?? '').split(',').filter((url) => url.startsWith('https://'));
  const listening = urls('listen-client-urls').map((url) =>
    url.replace('//0.0.0.0:', '//127.0.0.1:'),
  );
  const all = [...listening, ...urls('advertise-client-urls')];
  const endpoint = all.find((url) => LOOPBACK.test(url)) ?? all[0] ?? DEFAULT_ENDPOINT;
  return {
    endpoint,
    clientUrls: [endpoint, endpoint.replace(LOOPBACK, 'https://localhost:'), ...all],
    client: {
      caFile,
      certFile: file('healthcheck-client.crt'),
      keyFile: file('healthcheck-client.key'),
    },
    peer: {
      caFile: flags.get('peer-trusted-ca-file') ?? caFile,
      certFile: flags.get('peer-cert-file') ?? file('peer.crt'),
      keyFile: flags.get('peer-key-file') ?? file('peer.key'),
    },
    files,
    flags,
  };
}

/**
 * This member alone, in the format of --initial-cluster. Without the manifest, the peer certificate
 * has both parts: kubeadm issues it to the node's name, with the advertised address first.
 * @throws Error if neither is readable
 */
export function soleMember({ flags, peer }: KubeadmMember): string {
  const name = flags.get('name');
  const urls = flags.get('initial-advertise-peer-urls');
  if (name && urls) return urls.replaceAll(/[^,]+/g, (url) => `${name}=${url}`);
  try {
    const { subject, subjectAltName = '' } = new X509Certificate(readFileSync(peer.certFile));
    const node = /^CN=(.+)$/m.exec(subject)?.[1];
    const address = /IP Address:([^,]+)/.exec(subjectAltName)?.[1];
    if (node === undefined || address === undefined) throw new Error('it has no name or address');
    const host = address.includes(':') ? `[${address}]` : address;
    return `${node}=${new URL(`https://${host}:2380`).origin}`;
  } catch (error) {
    throw new Error(
      `cannot read this member's name and peer URL from ${peer.certFile}: ${messageOf(error)}. Set --initial-cluster NAME=URL to the values in etcd.yaml`,
      { cause: error },
    );
  }
}
