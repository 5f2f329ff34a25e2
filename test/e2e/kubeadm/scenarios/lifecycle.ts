// What kubeadm and the Kubernetes documentation do with a cluster that was created on Binnacle.
import assert from 'node:assert/strict';
import type { Cluster, Steps } from '../cluster.ts';
import { DROP_IN_IMAGE } from '../images.ts';
import { RUN_KUBERNETES } from '../page.ts';
import { assertIntact, deployWorkload, scaleWorkload, storedObjects } from '../workload.ts';

/** The next patch release. */
const NEWER_IMAGE = DROP_IN_IMAGE.replace(/\d+$/, (patch) => `${Number(patch) + 1}`);
const NAMESPACE = 'lifecycle';
const CERTIFICATE = '/etc/kubernetes/pki/etcd/server.crt';
const PRINT_SERVED_CERTIFICATE = `const { readFileSync } = require('node:fs');
const [ca, cert, key] = ['ca.crt', 'peer.crt', 'peer.key'].map((name) => readFileSync('/etc/kubernetes/pki/etcd/' + name));
const socket = require('node:tls').connect({ host: '127.0.0.1', port: 2379, ca, cert, key }, () => {
  console.log(socket.getPeerX509Certificate().toString());
  socket.destroy();
});`;

export const lifecycleSteps = ({ node }: Cluster): Steps => ({
  async 'it runs a Deployment'() {
    assert.match(await node.inEtcd('binnacle version'), /^Binnacle Version: /m);
    await deployWorkload(node, NAMESPACE);
  },

  async 'kubeadm certs renew takes effect without a restart'() {
    const before = await node.run(`cat ${CERTIFICATE}`);
    await node.run('kubeadm certs renew all');
    assert.notEqual(await node.run(`cat ${CERTIFICATE}`), before);
    await node.inEtcd(`node -e "${PRINT_SERVED_CERTIFICATE}" | diff -B - ${CERTIFICATE}`);
    await node.etcdctl('endpoint health');
  },

  async 'kubeadm upgrade installs a newer Binnacle'() {
    await node.run(`ctr -n k8s.io images tag --force ${DROP_IN_IMAGE} ${NEWER_IMAGE}`);
    const before = await storedObjects(node);
    const output = await node.run(
      `IMAGE=${NEWER_IMAGE} VERSION=$(kubeadm version -o short)\n` +
        RUN_KUBERNETES.commands('Record the image for kubeadm') +
        RUN_KUBERNETES.commands('Upgrade Kubernetes or Binnacle'),
    );
    assert.match(output, /Component "etcd" upgraded successfully/);
    const field = `jsonpath='{.spec.containers[0].image}'`;
    const image = await node.until(`kubectl -n kube-system get pod etcd-${node.name} -o ${field}`);
    assert.equal(image, NEWER_IMAGE);
    await assertIntact(node, before);
  },

  async 'a snapshot is saved and restored'() {
    const [save = '', restore = ''] = RUN_KUBERNETES.blocks('Save and restore a snapshot');
    assert.match(await node.until(save), /TOTAL KEYS/);
    await node.until(`kubectl -n ${NAMESPACE} delete secret token --ignore-not-found`);
    await node.apply({
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'later', namespace: NAMESPACE },
    });
    await node.run(restore);
    const secrets = await node.until(`kubectl -n ${NAMESPACE} get secrets -o name`);
    assert.equal(secrets, 'secret/token');
    assert.match(await node.etcdctl('member list'), /https:\/\/[\d.]+:2380/);
    await scaleWorkload(node, NAMESPACE, 2);
  },
});
