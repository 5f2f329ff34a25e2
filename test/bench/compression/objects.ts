/**
 * Fills a database through kube-apiserver, with what the controllers and kubelets of a cluster
 * write.
 */
import { createHash, randomBytes, randomUUID } from 'node:crypto';
import type { ApiServer } from '../../support/api-server.ts';
import { renewal } from '../apiserver/node-load.ts';

const REPLICAS = 5;
const LEASE_RENEWALS = 5;
const WRITERS = 16;
const CORE = '/api/v1/namespaces/default';
const APPS = '/apis/apps/v1/namespaces/default';

const hex = (bytes: number): string => randomBytes(bytes).toString('hex');
const digestOf = (image: string): string => createHash('sha256').update(image).digest('hex');

/** Each application has a Secret, a Deployment, a ReplicaSet, running pods and a node's Lease. */
export async function createApplications(server: ApiServer, count: number): Promise<void> {
  let next = 0;
  const writer = async (): Promise<void> => {
    while (next < count) await createApplication(server, next++);
  };
  await Promise.all(Array.from({ length: WRITERS }, writer));
}

async function createApplication(server: ApiServer, number: number): Promise<void> {
  const name = `app-${hex(4)}`;
  const create = (path: string, body: object) => server.send({ method: 'POST', path, body });
  const labels = { 'app.kubernetes.io/name': name, 'pod-template-hash': hex(5) };
  const podSpec = podSpecOf(name);
  const template = { metadata: { labels }, spec: podSpec };
  const spec = { replicas: REPLICAS, selector: { matchLabels: labels }, template };
  const data = { 'tls.key': randomBytes(1200).toString('base64') };
  await create(`${CORE}/secrets`, { metadata: { name }, stringData: data });
  await create(`${APPS}/deployments`, { metadata: { name, labels }, spec });
  await create(`${APPS}/replicasets`, { metadata: { name, labels }, spec });
  const owner = { apiVersion: 'apps/v1', kind: 'ReplicaSet', name, uid: randomUUID() };
  for (let replica = 0; replica < REPLICAS; replica++) {
    const metadata = { name: `${name}-${hex(3)}`, labels, ownerReferences: [owner] };
    const nodeName = `node-${Math.floor(Math.random() * 500)}`;
    await create(`${CORE}/pods`, { metadata, spec: { ...podSpec, nodeName } });
    await server.send({
      method: 'PATCH',
      path: `${CORE}/pods/${metadata.name}/status?fieldManager=kubelet`,
      contentType: 'application/merge-patch+json',
      body: { status: runningStatus(podSpec.containers) },
    });
  }
  for (let n = 0; n < LEASE_RENEWALS; n++) await server.send(renewal(number));
}

function podSpecOf(name: string) {
  const containers = ['app', 'proxy'].map((container, index) => ({
    name: container,
    image: `registry.example.com/${name}/${container}:${hex(4)}`,
    args: [`--port=${8080 + index}`, `--upstream=${name}.default.svc`],
    env: ['DATABASE', 'CACHE', 'QUEUE', 'TRACING'].map((service) => ({
      name: `${service}_URL`,
      value: `https://${hex(6)}.internal.example.com`,
    })),
    ports: [{ name: container, containerPort: 8080 + index }],
    resources: { requests: { cpu: '100m', memory: '128Mi' }, limits: { memory: '512Mi' } },
    readinessProbe: { httpGet: { path: '/readyz', port: container } },
    volumeMounts: [{ name: 'tls', mountPath: '/etc/tls', readOnly: true }],
  }));
  return { containers, volumes: [{ name: 'tls', secret: { secretName: name } }] };
}

function runningStatus(containers: readonly { name: string; image: string }[]): object {
  const now = new Date().toISOString();
  const address = (): string => `10.${randomBytes(3).join('.')}`;
  return {
    phase: 'Running',
    hostIP: address(),
    podIP: address(),
    startTime: now,
    conditions: ['Initialized', 'Ready', 'ContainersReady', 'PodScheduled'].map((type) => ({
      type,
      status: 'True',
      lastTransitionTime: now,
    })),
    containerStatuses: containers.map(({ name, image }) => ({
      name,
      image,
      imageID: `${image}@sha256:${digestOf(image)}`,
      containerID: `containerd://${hex(32)}`,
      ready: true,
      restartCount: 0,
      state: { running: { startedAt: now } },
    })),
  };
}
