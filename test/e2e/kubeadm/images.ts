// Builds the images that the nodes start with: the drop-in image, and a real etcd 3.6.
import assert from 'node:assert/strict';
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { ETCD_IMAGE_NAME, etcdImageTag } from '../../../images/etcd/name.ts';
import { oracle, repositoryDirectory } from '../../support/paths.ts';
import { succeed } from '../commands.ts';

/** The name that the manual uses. */
export const DROP_IN_IMAGE = `registry.example.com/${ETCD_IMAGE_NAME}:${etcdImageTag()}`;
/** Kubernetes 1.34, which uses etcd 3.6. A machine without a registry provides its own. */
const OWN_NODE_IMAGE = process.env['KIND_NODE_IMAGE'];
export const NODE_IMAGE = OWN_NODE_IMAGE ?? 'localhost/binnacle-kind-node:1';

/** Makes kind's image import the archives in /kind/images before the kubelet starts. */
const NODE_DOCKERFILE = `FROM kindest/node:v1.34.0
RUN printf '%s\\n' '[Service]' 'ExecStartPre=/usr/bin/find /kind/images -name *.tar -exec ctr -n k8s.io images import {} \\;' >/etc/systemd/system/kubelet.service.d/20-images.conf`;

export interface Images {
  /** The archive of DROP_IN_IMAGE. */
  readonly dropInArchive: string;
  /** The name of the etcd image that kubeadm uses by default. */
  readonly etcd: string;
  /** etcd 3.6 under that name. The node image's own copy is a later version. */
  readonly etcdArchive: string;
}

export async function buildImages(): Promise<Images> {
  if (OWN_NODE_IMAGE === undefined)
    await succeed('docker', ['build', '--tag', NODE_IMAGE, '-'], { input: NODE_DOCKERFILE });
  // In the engine's state, because nodes mount the archives for as long as they exist.
  const directory = join(dirname(process.env['KUBECONFIG']!), 'archives');
  mkdirSync(directory, { recursive: true });
  const dropInArchive = join(directory, 'drop-in.tar');
  const flags = ['--etcd', '--tag', DROP_IN_IMAGE, '--output', dropInArchive];
  const etcdArchive = join(directory, 'etcd.tar');
  const [etcd] = await Promise.all([
    buildEtcd(join(directory, 'etcd'), etcdArchive),
    succeed('npm', ['run', '--silent', 'image', '--', ...flags], { cwd: repositoryDirectory }),
  ]);
  return { dropInArchive, etcd, etcdArchive };
}

/** @returns the name of the image */
async function buildEtcd(context: string, archive: string): Promise<string> {
  const list = 'kubeadm config images list --kubernetes-version "$(cat /kind/version)"';
  const inNodeImage = ['run', '--rm', '--network=none', '--entrypoint=sh', NODE_IMAGE];
  const name = /^.*\/etcd:.*$/m.exec(await succeed('docker', [...inNodeImage, '-c', list]))?.[0];
  assert.ok(name !== undefined, 'kubeadm lists no etcd image');
  mkdirSync(context, { recursive: true });
  copyFileSync(oracle('etcd-last-release'), join(context, 'etcd'));
  copyFileSync(oracle('etcdctl'), join(context, 'etcdctl'));
  writeFileSync(join(context, 'Dockerfile'), 'FROM scratch\nCOPY etcd etcdctl /usr/local/bin/\n');
  await succeed('docker', ['build', '--tag', name, context]);
  await succeed('docker', ['save', '--output', archive, name]);
  return name;
}
