// Backups on a control plane node: a deleted namespace and a lost data directory come back.
import assert from 'node:assert/strict';
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryDirectory, scratchDirectory } from '../../../support/paths.ts';
import type { Cluster, Steps } from '../cluster.ts';
import { DROP_IN_IMAGE } from '../images.ts';
import { succeed } from '../../commands.ts';
import { type Node } from '../node.ts';
import { Page } from '../page.ts';
import { deployWorkload, scaleWorkload } from '../workload.ts';

const PAGE = new Page('docs/tasks/protect-a-control-plane.md');
const NAMESPACE = 'shop';
const KUBECTL = `kubectl -n ${NAMESPACE}`;
const LIST_OBJECTS = `${KUBECTL} get deployments,secrets,widgets -o jsonpath='{range .items[*]}{.metadata.uid} {.data} {.spec}{"\\n"}{end}'`;
const ALLOWED_LOSS_MS = 2_000;

/** Does nothing if an earlier scenario has done it. */
export async function turnOnBackups(node: Node): Promise<void> {
  if ((await node.try('test -e /etc/kubernetes/manifests/binnacle-backup.yaml')).code === 0) return;
  const [generate = '', install = ''] = PAGE.blocks('Turn on backups');
  const cwd = scratchDirectory('static-pods');
  writeFileSync(join(cwd, 'backup.yaml'), PAGE.blocks('Turn on backups', 'yaml').join(''));
  const PATH = `${join(repositoryDirectory, 'node/bin')}:${process.env['PATH']}`;
  await succeed('bash', ['-ec', generate], { cwd, env: { PATH, IMAGE: DROP_IN_IMAGE } });
  for (const name of readdirSync(join(cwd, 'static-pods')))
    await node.write(`static-pods/${name}`, readFileSync(join(cwd, 'static-pods', name), 'utf8'));
  await node.run(install);
}

const prepare = (node: Node): Promise<unknown> =>
  Promise.all([turnOnBackups(node), deployWorkload(node, NAMESPACE)]);

/** The container of the Deployment's only pod, as the runtime sees it. */
const runningContainer = (node: Node): Promise<string> =>
  node.until(
    `ids=$(crictl ps --quiet --label io.kubernetes.pod.namespace=${NAMESPACE}); [ "$(wc -w <<< "$ids")" = 1 ] && echo "$ids"`,
  );

export const namespaceSteps = ({ node }: Cluster): Steps => ({
  async 'backups are turned on, and commands need no flags'() {
    await prepare(node);
    await node.until(`binnacle status | grep 'backup: the last verified'`);
    assert.match(await node.until(PAGE.commands('Check the cluster')), /leader[^]*prod/);
    const scrape = `node -e "fetch('http://127.0.0.1:2381/metrics').then((r) => r.text()).then(console.log)"`;
    await node.inEtcd(`${scrape} | grep ^binnacle_backup_last_verified_timestamp_seconds`);
    assert.match(await node.inEtcd('binnacle status'), /leader[^]*restorable until/);
    assert.match(
      await node.inEtcd('binnacle ctl get /registry/namespaces/shop --keys-only'),
      /shop/,
    );
  },

  async 'a deleted namespace is restored, and its pods run again'() {
    const objects = await node.run(LIST_OBJECTS);
    const container = await runningContainer(node);
    assert.equal(objects.split('\n').length, 3);
    await node.run(`kubectl delete namespace ${NAMESPACE} --wait=false`);
    const [restore = '', find = ''] = PAGE.blocks('Restore a deleted namespace');
    await node.until(`(${find}) | grep 'delete .*/registry/secrets/shop/token'`);
    await node.until(`! crictl ps --quiet | grep ${container}`);
    await node.run(restore);
    await node.until(`[ "$(${LIST_OBJECTS} | wc -l)" = 3 ]`);
    assert.equal(await node.run(LIST_OBJECTS), objects);
    assert.notEqual(await runningContainer(node), container);
  },
});

/** Prints the name and time of each acknowledged write, and stops at the first failure. */
const WRITE = `for ((i = 0; ; i++)); do
  ${KUBECTL} create configmap "write-$run-$i" --request-timeout 20s >/dev/null 2>&1 || break
  echo "configmap/write-$run-$i $(date +%s%3N)"
done`;

/** Prints the time of the loss. Nothing gets a chance to flush. */
const DISASTER = `pids=$(for name in etcd kube-apiserver; do
  crictl inspect -o go-template --template '{{.info.pid}}' "$(crictl ps --quiet --name "^$name$")"
done)
date +%s%3N; kill -9 $pids; rm -rf /var/lib/etcd`;

export async function untilWaiting(node: Node): Promise<void> {
  await node.until(
    `! binnacle doctor > doctor.txt && grep '${node.name} is not serving: its data directory is empty' doctor.txt`,
  );
}

export async function recoverNode(node: Node): Promise<void> {
  await untilWaiting(node);
  await node.run(PAGE.commands('Recover from a lost data directory'));
}

/** The rest of the page. It replaces the cluster, so it runs last. */
export const resetSteps = ({ node }: Cluster): Steps => ({
  async 'the data directory is restored by hand'() {
    await prepare(node);
    await node.run(PAGE.commands('Restore the directory by hand'));
    await node.until(`${KUBECTL} get secret token`);
  },

  async 'a missing backup mount is an error until it is back'() {
    await node.run('mount -t tmpfs empty /mnt/backups');
    await node.run(`! binnacle doctor > doctor.txt; grep 'is not mounted' doctor.txt`);
    assert.match((await node.try('binnacle backup save')).stderr, /is not mounted/);
    assert.equal(await node.run('ls -A /mnt/backups; umount /mnt/backups'), '');
    await node.until('binnacle doctor');
  },

  async 'kubeadm reset and init start a new cluster, which doctor reports until it is accepted'() {
    await node.run('kubeadm reset --force');
    await node.run('kubeadm init --config /kind/kubeadm.conf --skip-phases=preflight');
    await turnOnBackups(node);
    await node.until(`! binnacle doctor > doctor.txt && grep 'started empty' doctor.txt`);
    await node.run('binnacle backup accept');
    await node.until('binnacle doctor');
  },
});

export function lostDataSteps({ node }: Cluster): Steps {
  let required: string[] = [];
  let oldVersion = '';
  return {
    async 'the data directory is deleted while a client writes'() {
      await prepare(node);
      await node.until(
        `binnacle status | grep -E 'archive: (up to date|0\\.[0-9] s behind), restorable'`,
      );
      oldVersion = await node.run(
        `${KUBECTL} get secret token -o jsonpath='{.metadata.resourceVersion}'`,
      );
      const output = await node.run(
        `run=$RANDOM; (${WRITE}) > writes & until [ -s writes ]; do sleep 0.1; done; sleep 4\n${DISASTER}; wait; cat writes`,
      );
      const [lostAt, ...writes] = output.split('\n');
      required = writes
        .map((line) => line.split(' '))
        .filter(([, at]) => Number(at) <= Number(lostAt) - ALLOWED_LOSS_MS)
        .map(([name]) => name!);
      assert.ok(required.length > 0, output);
    },

    async 'the cluster is recovered with at most two seconds missing'() {
      await recoverNode(node);
      const found = (await node.until(`${KUBECTL} get configmaps -o name`)).split('\n');
      assert.deepEqual(
        required.filter((name) => !found.includes(name)),
        [],
      );
    },

    async 'controllers resume without stale caches, and so does archiving'() {
      const watch = `/api/v1/namespaces/${NAMESPACE}/secrets?watch=1&resourceVersion=${oldVersion}&timeoutSeconds=5`;
      await node.until(`kubectl get --raw '${watch}' | grep '"code":410'`);
      // The kubelet was not restarted.
      await scaleWorkload(node, NAMESPACE, 2);
      await node.until(
        `binnacle backup changes --kubernetes-namespace ${NAMESPACE} --since 10m | grep -E ' [0-9]{10} +create .*/pods/'`,
      );
    },
  };
}
