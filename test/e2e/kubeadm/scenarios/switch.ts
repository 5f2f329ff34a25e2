// A cluster that was created on etcd 3.6 switches to Binnacle and back.
import assert from 'node:assert/strict';
import type { Cluster, Steps } from '../cluster.ts';
import { DROP_IN_IMAGE } from '../images.ts';
import type { Node } from '../node.ts';
import { RUN_KUBERNETES } from '../page.ts';
import { assertIntact, deployWorkload, scaleWorkload, storedObjects } from '../workload.ts';

/** The image that `kubeadm join` and `kubeadm upgrade` would use. */
async function configuredImage(node: Node): Promise<string> {
  const get = `kubectl -n kube-system get configmap kubeadm-config -o jsonpath='{.data.ClusterConfiguration}'`;
  return node.until(
    `${get} > now.yaml && kubeadm config images list --config now.yaml | grep /etcd:`,
  );
}

export const switchSteps = ({ node, images }: Cluster): Steps => ({
  async 'etcd 3.6 runs a workload'() {
    assert.match(await node.inEtcd('etcd --version'), /^etcd Version: 3\.6\./);
    await deployWorkload(node, 'on-etcd');
  },

  async 'it switches to Binnacle with every object intact'() {
    const before = await storedObjects(node);
    await node.run(
      RUN_KUBERNETES.commands('Switch a kubeadm cluster') +
        RUN_KUBERNETES.commands('Record the image for kubeadm'),
    );
    assert.match(await node.inEtcd('etcd --version'), /^Binnacle Version: /m);
    await assertIntact(node, before);
    assert.equal(await configuredImage(node), DROP_IN_IMAGE);
    assert.match(await node.inEtcd('binnacle migrate status'), /3\.6, reversible/);
    await deployWorkload(node, 'on-binnacle');
  },

  async 'it switches back to etcd 3.6 with every object intact'() {
    const before = await storedObjects(node);
    await node.run(RUN_KUBERNETES.commands('Roll back'));
    assert.match(await node.inEtcd('etcd --version'), /^etcd Version: 3\.6\./);
    await assertIntact(node, before);
    assert.equal(await configuredImage(node), images.etcd);
    await scaleWorkload(node, 'on-binnacle', 2);
  },
});
