// Only Events move to Binnacle, and everything else stays in etcd.
import assert from 'node:assert/strict';
import type { Cluster, Steps } from '../cluster.ts';
import { DROP_IN_IMAGE } from '../images.ts';
import { RUN_KUBERNETES } from '../page.ts';
import { deployWorkload } from '../workload.ts';

export const eventSteps = ({ node }: Cluster): Steps => ({
  async 'only Events move to Binnacle'() {
    await node.run(`IMAGE=${DROP_IN_IMAGE}\n${RUN_KUBERNETES.commands('Move only Events first')}`);
    await node.until(
      `kubectl -n kube-system get pod kube-apiserver-${node.name} -o yaml | grep overrides`,
    );
    await deployWorkload(node, 'events');
    await node.until('kubectl -n events get events.events.k8s.io | grep Started');
    const keys = 'get /registry --prefix --keys-only';
    const moved = (await node.etcdctl(keys, 2479)).split(/\n+/);
    assert.ok(moved.some((key) => key.startsWith('/registry/events/events/')));
    assert.deepEqual(
      moved.filter((key) => !key.startsWith('/registry/events/')),
      [],
    );
    assert.doesNotMatch(await node.etcdctl(keys), /^\/registry\/events\/events\//m);
  },
});
