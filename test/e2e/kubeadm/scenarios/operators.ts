// Pods with the commands, variables and probes that etcd-operator and the kamaji-etcd chart use.
import assert from 'node:assert/strict';
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { scratchDirectory } from '../../../support/paths.ts';
import type { Cluster, Steps } from '../cluster.ts';
import { DROP_IN_IMAGE } from '../images.ts';
import { succeed } from '../../commands.ts';
import { type Node } from '../node.ts';

const ORDINALS = [0, 1, 2];
const POD_NAME = { name: 'POD_NAME', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } };

const variables = (values: Record<string, string>): object[] =>
  Object.entries(values).map(([name, value]) => ({ name, value }));

const headlessService = (name: string): object => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name },
  spec: { clusterIP: 'None', publishNotReadyAddresses: true, selector: { app: name } },
});

export const operatorSteps = ({ node }: Cluster): Steps => ({
  'etcd-operator: members join as learners': () => growLikeEtcdOperator(node),
  'kamaji-etcd: mutual TLS, and a shell script that enables authentication': () =>
    installLikeKamaji(node),
});

async function growLikeEtcdOperator(node: Node): Promise<void> {
  const url = (pod: string, port: number) => `http://${pod}.etcd.default.svc.cluster.local:${port}`;
  const etcdctl = (args: string) => node.until(`kubectl exec etcd-0 -- etcdctl ${args}`);
  // A Service with such a name adds ETCD_* variables that are not flags.
  await node.until('kubectl create service clusterip etcd-client --tcp 2379');
  await node.apply(headlessService('etcd'));
  for (const ordinal of ORDINALS) {
    const name = `etcd-${ordinal}`;
    const peers = ORDINALS.slice(0, ordinal + 1).map((i) => `etcd-${i}=${url(`etcd-${i}`, 2380)}`);
    const container = {
      name: 'etcd',
      image: DROP_IN_IMAGE,
      command: ['/usr/local/bin/etcd'],
      args: [
        '--name=$(POD_NAME)',
        '--listen-peer-urls=http://0.0.0.0:2380',
        '--listen-client-urls=http://0.0.0.0:2379',
        `--initial-advertise-peer-urls=${url('$(POD_NAME)', 2380)}`,
        `--advertise-client-urls=${url('$(POD_NAME)', 2379)}`,
      ],
      env: [
        POD_NAME,
        ...variables({
          ETCD_INITIAL_CLUSTER_STATE: ordinal === 0 ? 'new' : 'existing',
          ETCD_INITIAL_CLUSTER: peers.join(),
          ETCD_DATA_DIR: '/var/lib/etcd',
        }),
      ],
      // The probe of the earlier CoreOS operator.
      readinessProbe: {
        exec: { command: ['/bin/sh', '-ec', 'ETCDCTL_API=3 etcdctl endpoint status'] },
        timeoutSeconds: 5,
        periodSeconds: 5,
      },
    };
    const add = `member add ${name} --learner --peer-urls ${url(name, 2380)}`;
    const id = ordinal === 0 ? undefined : /^Member +(\w+) added/.exec(await etcdctl(add))?.[1];
    await node.apply({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name, labels: { app: 'etcd' } },
      spec: { hostname: name, subdomain: 'etcd', containers: [container] },
    });
    await node.until(`kubectl wait pod ${name} --for condition=Ready`);
    if (id !== undefined) await etcdctl(`member promote ${id}`);
  }
  assert.equal((await etcdctl('member list')).match(/started.*false$/gm)?.length, 3);
  await etcdctl('endpoint health --cluster');
  await node.run('kubectl delete pod,service -l "app in (etcd, etcd-client)"');
}

async function installLikeKamaji(node: Node): Promise<void> {
  const url = (pod: string, port: number) =>
    `https://${pod}.kamaji.default.svc.cluster.local:${port}`;
  await node.apply(await certificateSecret());
  const volumes = [{ name: 'certs', secret: { secretName: 'kamaji' } }];
  const common = { image: DROP_IN_IMAGE, volumeMounts: [{ name: 'certs', mountPath: '/pki' }] };
  const member = {
    ...common,
    name: 'etcd',
    env: [POD_NAME],
    command: [
      ...['etcd', '--data-dir=/var/run/etcd', '--name=$(POD_NAME)', '--initial-cluster-state=new'],
      `--initial-cluster=${ORDINALS.map((i) => `kamaji-${i}=${url(`kamaji-${i}`, 2380)}`).join()}`,
      `--initial-advertise-peer-urls=${url('$(POD_NAME)', 2380)}`,
      `--advertise-client-urls=${url('$(POD_NAME)', 2379)}`,
      ...['--initial-cluster-token=kamaji', '--listen-metrics-urls=http://0.0.0.0:2381'],
      ...['--listen-client-urls=https://0.0.0.0:2379', '--listen-peer-urls=https://0.0.0.0:2380'],
      ...['--', '--peer-'].flatMap((flag) => [
        `${flag}client-cert-auth=true`,
        `${flag}trusted-ca-file=/pki/ca.crt`,
        `${flag}cert-file=/pki/server.crt`,
        `${flag}key-file=/pki/server.key`,
      ]),
      ...['--auto-compaction-mode=periodic', '--auto-compaction-retention=5m'],
      ...['--snapshot-count=10000', '--quota-backend-bytes=8589934592'],
    ],
    livenessProbe: {
      httpGet: { path: '/livez', port: 2381 },
      initialDelaySeconds: 10,
      timeoutSeconds: 15,
    },
  };
  const labels = { app: 'kamaji' };
  await node.apply(headlessService('kamaji'), {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: 'kamaji' },
    spec: {
      serviceName: 'kamaji',
      replicas: 3,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { volumes, containers: [member] } },
    },
  });
  await node.until('kubectl rollout status statefulset kamaji --timeout 1m');
  const env = variables({
    ETCDCTL_ENDPOINTS: url('kamaji-0', 2379),
    ETCDCTL_CACERT: '/pki/ca.crt',
    ETCDCTL_CERT: '/pki/root.crt',
    ETCDCTL_KEY: '/pki/root.key',
  });
  const containers = [{ ...common, name: 'setup', env, command: ['bash', '-ec', ENABLE_AUTH] }];
  const spec = {
    restartPolicy: 'OnFailure',
    securityContext: { runAsUser: 1000 },
    volumes,
    containers,
  };
  await node.apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'setup' }, spec });
  await node.until(`kubectl logs setup | grep 'Authentication Status: true'`);
  const restarts = `jsonpath='{.items[*].status.containerStatuses[0].restartCount}'`;
  assert.equal(await node.run(`kubectl get pods -l app=kamaji -o ${restarts}`), '0 0 0');
  await node.run('kubectl delete statefulset/kamaji service/kamaji secret/kamaji pod/setup');
}

/** Issued on the host, because the node has no openssl. */
async function certificateSecret(): Promise<object> {
  const cwd = scratchDirectory('kamaji');
  await succeed('bash', ['-ec', CREATE_CERTIFICATES], { cwd });
  const files = readdirSync(cwd).map(
    (name) => [name, readFileSync(join(cwd, name), 'base64')] as const,
  );
  return {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'kamaji' },
    data: Object.fromEntries(files),
  };
}

const CREATE_CERTIFICATES = `
issue() { name=$1; shift; openssl req -x509 -newkey rsa:2048 -nodes -keyout $name.key -out $name.crt -subj /CN=$name "$@" 2>/dev/null; }
issue ca
issue root -CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE
issue server -CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE \\
  -addext subjectAltName=${ORDINALS.map((i) => `DNS:kamaji-${i}.kamaji.default.svc.cluster.local`).join()},IP:127.0.0.1`;

const ENABLE_AUTH = `etcdctl member list -w table
etcdctl user get root &>/dev/null || etcdctl user add --no-password=true root
etcdctl role get root &>/dev/null || etcdctl role add root
etcdctl user grant-role root root
etcdctl auth enable
etcdctl auth status`;
