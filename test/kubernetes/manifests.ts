// The objects of the test. Pods run scripts with the Node.js of Binnacle's image.

export const IMAGE = 'localhost/binnacle:workload';

const container = (command: string, version: string): object => ({
  name: 'main',
  image: IMAGE,
  imagePullPolicy: 'IfNotPresent',
  command: ['node', '-e', command],
  env: [{ name: 'VERSION', value: version }],
});

const idle = 'setInterval(() => {}, 1000)';

export const namespace = (name: string): object => ({
  apiVersion: 'v1',
  kind: 'Namespace',
  metadata: { name },
});

export function deployment(namespaceName: string, version: string): object {
  const labels = { app: 'web' };
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'web', namespace: namespaceName },
    spec: {
      replicas: 4,
      selector: { matchLabels: labels },
      strategy: { rollingUpdate: { maxUnavailable: 1, maxSurge: 1 } },
      template: {
        metadata: { labels },
        spec: { terminationGracePeriodSeconds: 1, containers: [container(idle, version)] },
      },
    },
  };
}

export function statefulSet(namespaceName: string): object {
  const labels = { app: 'ledger' };
  const writes = `fs.appendFileSync('/data/starts', 'x'); ${idle}`;
  const main = { ...container(writes, '1'), volumeMounts: [{ name: 'data', mountPath: '/data' }] };
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: 'ledger', namespace: namespaceName },
    spec: {
      replicas: 3,
      serviceName: 'ledger',
      selector: { matchLabels: labels },
      template: {
        metadata: { labels },
        spec: { terminationGracePeriodSeconds: 1, containers: [main] },
      },
      volumeClaimTemplates: [
        {
          metadata: { name: 'data' },
          spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } },
        },
      ],
    },
  };
}

export const cronJob = (namespaceName: string): object => ({
  apiVersion: 'batch/v1',
  kind: 'CronJob',
  metadata: { name: 'tick', namespace: namespaceName },
  spec: {
    schedule: '* * * * *',
    jobTemplate: {
      spec: {
        template: {
          spec: { restartPolicy: 'Never', containers: [container('0', '1')] },
        },
      },
    },
  },
});

export const configMapName = (index: number): string => `page-${String(index).padStart(4, '0')}`;

/** ConfigMaps [from, to) as one list. */
export const configMaps = (namespaceName: string, from: number, to: number): object => ({
  apiVersion: 'v1',
  kind: 'List',
  items: Array.from({ length: to - from }, (_, index) => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: configMapName(from + index), namespace: namespaceName },
    data: { index: String(from + index), text: 'x'.repeat(200) },
  })),
});
