// Faults of processes, volumes and nodes.
import { cluster, onNode } from '../cluster/kind.ts';
import type { Pod } from '../cluster/kubectl.ts';
import { succeed } from '../commands.ts';
import type { Store } from './store.ts';

export const ALL_MEMBERS = ['binnacle-0', 'binnacle-1', 'binnacle-2'];

export async function signalMember(
  { metadata, spec }: Pod,
  signal: 'KILL' | 'STOP' | 'CONT',
): Promise<void> {
  const container = `$(crictl ps --quiet --label io.kubernetes.pod.uid=${metadata.uid})`;
  await onNode(spec.nodeName, `ctr -n k8s.io tasks kill --signal SIG${signal} ${container}`);
}

export async function loseVolumes(
  { namespace }: Store,
  pods: readonly string[],
  ...otherPods: string[]
): Promise<void> {
  await namespace.run('delete', 'pvc', ...pods.map((pod) => `data-${pod}`), '--wait=false');
  await namespace.run('delete', 'pod', ...pods, ...otherPods, '--grace-period=1');
}

/** Runs a shell command in the directory of each member's volume. */
export async function inVolumes({ namespace }: Store, pods: readonly Pod[], command: string) {
  for (const { metadata, spec } of pods) {
    const volume = await namespace.field(`pvc/data-${metadata.name}`, '.spec.volumeName');
    const path = await cluster.field(`pv/${volume}`, '.spec.hostPath.path');
    await onNode(spec.nodeName, `cd ${path} && ${command}`);
  }
}

/** Keeps the node down until Kubernetes has noticed, and clients have written without it. */
export async function failNode(db: Store, node: string): Promise<void> {
  await succeed('docker', ['kill', node]);
  try {
    await cluster.wait('condition=Ready=Unknown', `node/${node}`);
    for (const each of db.bystanders) await each.untilProgress();
  } finally {
    await succeed('docker', ['start', node]);
  }
  await cluster.wait('condition=Ready', `node/${node}`);
}

export async function whileCordoned(node: string, work: () => Promise<unknown>): Promise<void> {
  await cluster.run('cordon', node);
  await work().finally(() => cluster.run('uncordon', node));
}
