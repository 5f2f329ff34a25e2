// A kind cluster whose control plane starts on etcd 3.6 or on the drop-in image.
import { mkdtempSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parse } from 'yaml';
import { NODE_IMAGE, type Images } from './images.ts';
import { succeed } from '../commands.ts';
import { Node } from './node.ts';
import { RUN_KUBERNETES } from './page.ts';

/** By title, in order. */
export type Steps = Readonly<Record<string, () => Promise<void>>>;

export interface ClusterSpec {
  readonly name: string;
  readonly store: 'etcd' | 'binnacle';
  /** The number of worker nodes. Defaults to none. */
  readonly workers?: number;
}

export class Cluster {
  readonly images: Images;
  /** The first control plane node. */
  readonly node: Node;
  readonly workers: readonly Node[];
  readonly #spec: ClusterSpec;

  constructor(spec: ClusterSpec, images: Images) {
    this.#spec = spec;
    this.images = images;
    this.node = new Node(`${spec.name}-control-plane`);
    this.workers = Array.from(
      { length: spec.workers ?? 0 },
      (_, i) => new Node(`${spec.name}-worker${i === 0 ? '' : i + 1}`),
    );
  }

  /** Creates the cluster, unless an earlier run kept it. */
  async create(): Promise<void> {
    const { name } = this.#spec;
    if ((await succeed('kind', ['get', 'clusters'])).split('\n').includes(name)) return;
    const flags = ['--name', name, '--image', NODE_IMAGE, '--retain', '--config', '-'];
    // kind locks its kubeconfig, and fails if another cluster is being created.
    const env = { KUBECONFIG: `${process.env['KUBECONFIG']}.${name}` };
    const input = JSON.stringify(this.#configuration());
    await succeed('kind', ['create', 'cluster', ...flags], { input, env });
  }

  async delete(): Promise<void> {
    const env = { KUBECONFIG: `${process.env['KUBECONFIG']}.${this.#spec.name}` };
    await succeed('kind', ['delete', 'cluster', '--name', this.#spec.name], { env });
  }

  /** The containers and the end of the store's log. */
  async diagnostics(): Promise<string> {
    const log = `crictl logs --tail 10 "$(crictl ps --all --quiet --latest --name '^etcd$')"`;
    const { stdout, stderr } = await this.node.try(`crictl ps --all; ${log}`);
    return `${stdout}${stderr}`;
  }

  #configuration(): object {
    const base =
      this.#spec.store === 'binnacle'
        ? (parse(RUN_KUBERNETES.blocks('kind', 'yaml')[0]!) as object) // kind's configuration
        : { kind: 'Cluster', apiVersion: 'kind.x-k8s.io/v1alpha4' };
    const backups = mkdtempSync(join(dirname(this.images.etcdArchive), 'backups-'));
    // A node imports the archives in this directory before its kubelet starts.
    const extraMounts = [
      { hostPath: this.images.etcdArchive, containerPath: '/kind/images/etcd.tar' },
      { hostPath: this.images.dropInArchive, containerPath: '/kind/images/drop-in.tar' },
      { hostPath: backups, containerPath: '/mnt/backups' },
    ];
    const roles = ['control-plane', ...this.workers.map(() => 'worker')];
    return { ...base, nodes: roles.map((role) => ({ role, extraMounts })) };
  }
}
