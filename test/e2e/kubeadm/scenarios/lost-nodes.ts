// One, and then all, of three control plane nodes lose their data directories.
import type { Cluster, Steps } from '../cluster.ts';
import { recoverNode, turnOnBackups, untilWaiting } from './protect.ts';
import { assertVoters, joinControlPlane, reset } from './three-nodes.ts';

const LOSE_DATA = `container=$(crictl ps --quiet --name '^etcd$'); rm -rf /var/lib/etcd; crictl stop --timeout 0 $container`;

export function lostNodeSteps({ node: first, workers }: Cluster): Steps {
  const nodes = [first, ...workers];
  const assertRecovered = async (): Promise<void> => {
    await assertVoters(first, 3);
    await first.until('kubectl get namespace kept');
    await first.until('binnacle doctor');
  };
  return {
    async 'three control plane nodes have backups'() {
      for (const node of workers) {
        if ((await node.try('test -e /etc/kubernetes/manifests/etcd.yaml')).code === 0) continue;
        await reset(first, node);
        await joinControlPlane(first, node);
      }
      await first.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'kept' } });
      await Promise.all(nodes.map(turnOnBackups));
      await first.until('binnacle doctor');
    },

    async 'after an in-place restore, the first node loses its data and rejoins'() {
      await first.run('binnacle restore --in-place --yes prod');
      await first.run(LOSE_DATA);
      await recoverNode(first);
      await assertRecovered();
    },

    async 'all nodes lose their data; one restores it, and the others rejoin'() {
      await Promise.all(nodes.map((node) => node.run(LOSE_DATA)));
      for (const node of nodes) await untilWaiting(node);
      for (const node of nodes) await recoverNode(node);
      await assertRecovered();
    },
  };
}
