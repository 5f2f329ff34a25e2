// Example: a cluster alongside the application that uses it, with backups to S3. Component
// arguments can be Outputs of other resources.
import kubernetes from '@pulumi/kubernetes';
import * as pulumi from '@pulumi/pulumi';
import { adoptRetained, BinnacleCluster } from '../components/index.ts';

export function program(): Record<string, pulumi.Output<unknown>> {
  // Adopts retained resources when the stack is deployed again after a destroy.
  const adopting = new kubernetes.Provider('adopting', { upsertExistingObjects: true });
  pulumi.runtime.registerStackTransformation(adoptRetained(adopting));
  const namespace = new kubernetes.core.v1.Namespace(
    'shop',
    { metadata: { name: 'shop' } },
    { retainOnDelete: true }, // deleting it would delete the members' volumes
  );
  const backups = new kubernetes.core.v1.Secret('backup-login', {
    metadata: { name: 'backup-login', namespace: namespace.metadata.name },
    stringData: {
      AWS_ACCESS_KEY_ID: new pulumi.Config().requireSecret('backupKeyId'),
      AWS_SECRET_ACCESS_KEY: new pulumi.Config().requireSecret('backupKey'),
    },
  });
  const cluster = new BinnacleCluster('store', {
    namespace: namespace.metadata.name,
    members: 3,
    image: { registry: 'registry.example.com' },
    backup: {
      enabled: true,
      destination: {
        kind: 's3',
        s3: {
          bucket: 'shop-backups',
          endpoint: 'https://s3.example.com',
          credentialsSecret: backups.metadata.name,
        },
      },
    },
  });
  new kubernetes.apps.v1.Deployment('web', {
    metadata: { name: 'web', namespace: namespace.metadata.name },
    spec: {
      selector: { matchLabels: { app: 'web' } },
      template: {
        metadata: {
          labels: { app: 'web' },
          // Restarts the pods after a rotation, for a library that reads its certificate only once.
          annotations: { 'example.com/certificates': cluster.certificateRevision },
        },
        spec: {
          containers: [
            {
              name: 'web',
              image: 'registry.example.com/web:1',
              env: [
                { name: 'ETCDCTL_ENDPOINTS', value: cluster.endpoint },
                { name: 'ETCDCTL_CACERT', value: '/etcd/ca.crt' },
                { name: 'ETCDCTL_CERT', value: '/etcd/tls.crt' },
                { name: 'ETCDCTL_KEY', value: '/etcd/tls.key' },
              ],
              volumeMounts: [{ name: 'etcd', mountPath: '/etcd', readOnly: true }],
            },
          ],
          volumes: [{ name: 'etcd', secret: { secretName: cluster.clientSecretName } }],
        },
      },
    },
  });
  return { endpoint: cluster.endpoint };
}
