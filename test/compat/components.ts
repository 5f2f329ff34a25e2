// A Pulumi program written for the released components. It is only type-checked.
import * as pulumi from '@pulumi/pulumi';
import {
  Backup,
  BinnacleCluster,
  Reconciler,
  DestinationKind,
  Monitoring,
  readClientCredentials,
  TlsMode,
  type BinnacleClusterArgs,
  type ClientCredentials,
  type ClusterArgs,
  type TlsArgs,
} from '@binnacle/binnacle';

const tls: TlsArgs = {
  mode: TlsMode.mutual,
  issuer: 'self',
  caGeneration: pulumi.output(2),
  extraSans: ['db.example.com'],
  renewal: { schedule: '@daily' },
};
const cluster: ClusterArgs = {
  name: 'store',
  members: pulumi.output(5),
  tls,
  image: {
    registry: 'registry.example.com',
    tag: pulumi.output('1'),
    pullPolicy: 'Always',
    pullSecrets: [pulumi.output('login')],
  },
  resources: { requests: { cpu: '1' }, limits: { memory: '2Gi' } },
  storage: { size: '20Gi', class: 'fast', quota: '4GiB' },
  placement: {
    nodeSelector: { disktype: 'ssd' },
    tolerations: [{ key: 'db', operator: 'Exists', effect: 'NoSchedule' }],
  },
  disruptionBudget: { enabled: true, maxUnavailable: 2 },
  service: { type: 'LoadBalancer', annotations: { a: 'b' }, externalTrafficPolicy: 'Local' },
  backup: {
    enabled: true,
    destination: { kind: DestinationKind.s3, s3: { bucket: pulumi.output('b') } },
    retention: { count: 3, days: 1 },
    encryption: { secret: 'key' },
  },
  autoCompaction: { mode: 'periodic', retention: '1h' },
  monitoring: {
    serviceMonitor: { enabled: true },
    prometheusRule: { enabled: false },
    dashboard: { labels: { a: 'b' } },
  },
  networkPolicy: { enabled: true, clients: [{ podSelector: {} }] },
  extraFlags: ['--heartbeat-interval=200'],
  extraEnv: [{ name: 'A', value: 'b' }],
  serviceAccount: { annotations: {} },
};
const args: BinnacleClusterArgs = { ...cluster, namespace: pulumi.output('shop') };
const store = new BinnacleCluster('store', args, { protect: true });
const credentials: pulumi.Output<ClientCredentials> = readClientCredentials('client', store);
const authority = new Reconciler('ca', { namespace: 'shop', cluster });
const backup = new Backup('backup', { namespace: 'shop', cluster });
const monitoring = new Monitoring('monitoring', { namespace: 'shop', cluster });
const texts: pulumi.Output<string>[] = [
  store.endpoint,
  store.namespace,
  store.statefulSetName,
  store.serviceName,
  store.clientSecretName,
  credentials.ca,
  credentials.certificate,
  credentials.key,
  authority.clientSecretName,
  authority.serverSecretName,
  authority.jobName,
  backup.cronJobName,
  backup.statusConfigMapName,
];
const lists: pulumi.Output<string[]>[] = [store.memberEndpoints, monitoring.alerts];
export default (): unknown => ({ texts, lists });
