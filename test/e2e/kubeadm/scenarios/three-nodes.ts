// Three control plane nodes switch to Binnacle one at a time while a client writes. A fourth node
// joins, is reset, and then uses the three as the external store of a cluster of its own.
import assert from 'node:assert/strict';
import { parse } from 'yaml';
import type { Cluster, Steps } from '../cluster.ts';
import { DROP_IN_IMAGE } from '../images.ts';
import { LIMIT_MS, type Node } from '../node.ts';
import { RUN_KUBERNETES } from '../page.ts';
import { assertIntact, deployWorkload, scaleWorkload, storedObjects } from '../workload.ts';
import { Writer } from '../../../support/writer.ts';
import { clientOf } from '../client.ts';
import type { Client } from '../../../../node/src/foundation/client/index.ts';

/** kind's nodes fail the checks of the kernel and of swap. */
const LENIENT =
  '--ignore-preflight-errors=SystemVerification,Swap,FileContent--proc-sys-net-bridge-bridge-nf-call-iptables';

export function threeNodeSteps({ node: first, workers }: Cluster): Steps {
  const [second, third, fourth] = workers as [Node, Node, Node]; // the cluster has three workers
  const members = [first, second, third];
  let client: Client;
  let writer: Writer;
  const underLoad = (body: () => Promise<void>) => async (): Promise<void> => {
    await body();
    console.log(`       ${await writer.verify(LIMIT_MS)}`);
  };
  const switchNode = (node: Node) =>
    underLoad(async () => {
      const before = await storedObjects(first);
      await node.run(RUN_KUBERNETES.commands('Switch a kubeadm cluster'));
      assert.match(await node.inEtcd('etcd --version'), /^Binnacle Version: /m);
      await assertIntact(node, before);
    });
  return {
    async 'three control plane nodes run etcd 3.6'() {
      for (const node of workers) await reset(first, node);
      for (const node of [second, third]) await joinControlPlane(first, node);
      await assertVoters(first, 3);
      // No worker is left for the workload.
      await first.until(`kubectl patch node ${first.name} -p '{"spec":{"taints":[]}}'`);
      await deployWorkload(first, 'three');
      client = await clientOf(members);
      writer = new Writer(client, { pauseMs: 50 });
    },
    'the second node switches': switchNode(second),
    'the first node switches': switchNode(first),
    'the third node switches': switchNode(third),
    'a fourth node joins on Binnacle': underLoad(async () => {
      const record = RUN_KUBERNETES.commands('Record the image for kubeadm');
      await first.run(`IMAGE=${DROP_IN_IMAGE}\n${record}`);
      await joinControlPlane(first, fourth);
      assert.match(await fourth.inEtcd('etcd --version'), /^Binnacle Version: /m);
      await assertVoters(first, 4);
    }),
    'the fourth node is reset': underLoad(async () => {
      await reset(first, fourth);
      await assertVoters(first, 3);
      await scaleWorkload(first, 'three', 2);
    }),
    'one node rolls back to etcd 3.6': underLoad(async () => {
      await third.run(RUN_KUBERNETES.blocks('Roll back')[0]!);
      assert.match(await third.inEtcd('etcd --version'), /^etcd Version: 3\.6\./);
    }),
    async 'it switches again, the migration is finalized, and no acknowledged write is lost'() {
      await switchNode(third)();
      const finalize = RUN_KUBERNETES.commands('Finalize the migration');
      assert.match(await first.run(finalize), /3\.7, finalized/);
      await writer.verify(LIMIT_MS);
      await writer.stop();
      client.close();
    },
    'kubeadm init uses an external cluster': () => initOnExternal(fourth, [first, second]),
  };
}

export async function reset(first: Node, node: Node): Promise<void> {
  await node.run('kubeadm reset --force');
  await first.until(`kubectl delete node ${node.name} --ignore-not-found`);
}

/** The first node is the endpoint, because there is no load balancer. */
export async function joinControlPlane(first: Node, node: Node): Promise<void> {
  const key = await first.until('kubeadm init phase upload-certs --upload-certs | tail -n 1');
  const join = await first.until('kubeadm token create --print-join-command');
  await node.run(`${join} --control-plane --certificate-key ${key} ${LENIENT}`);
}

export async function assertVoters(node: Node, count: number): Promise<void> {
  const listed = await node.etcdctl('member list --write-out json');
  // etcdctl's format.
  const { members } = JSON.parse(listed) as { members: { isLearner?: boolean }[] };
  assert.deepEqual(
    members.map(({ isLearner }) => isLearner === true),
    Array<boolean>(count).fill(false),
  );
}

async function initOnExternal(node: Node, members: readonly Node[]): Promise<void> {
  const first = members[0]!;
  const configuration = parse(RUN_KUBERNETES.blocks('An external cluster', 'yaml')[0]!) as {
    etcd: { external: Record<'caFile' | 'certFile' | 'keyFile', string> & { endpoints: string[] } };
  }; // kubeadm's ClusterConfiguration
  const { external } = configuration.etcd;
  for (const path of [external.caFile, external.certFile, external.keyFile])
    await node.write(path, await first.run(`cat ${path}`));
  external.endpoints = await Promise.all(members.map((member) => member.clientUrl()));
  const cluster = {
    ...configuration,
    kubernetesVersion: await node.run('kubeadm version -o short'),
    // The store already holds the first cluster.
    apiServer: { extraArgs: [{ name: 'etcd-prefix', value: '/external' }] },
  };
  const kubelet = await first.run('cat /var/lib/kubelet/config.yaml');
  await node.write('external.yaml', `${JSON.stringify(cluster)}\n---\n${kubelet}`);
  await node.run(`kubeadm init --config external.yaml ${LENIENT}`);
  await node.run('kubectl create namespace outside');
  assert.match(await first.etcdctl('get /external/namespaces/outside --keys-only'), /outside/);
}
