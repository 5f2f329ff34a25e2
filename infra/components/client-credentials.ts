// Credentials for programs that connect from outside Kubernetes.
import kubernetes from '@pulumi/kubernetes';
import * as pulumi from '@pulumi/pulumi';
import type { BinnacleCluster } from './binnacle-cluster.ts';
import { knownValue } from './workarounds/known-value.ts';

/** PEM-encoded client credentials. */
export interface ClientCredentials {
  /** The CA that verifies the members' certificates. */
  readonly ca: string;
  readonly certificate: string;
  readonly key: string;
}

/**
 * Reads the client Secret once it exists. This stores the private key in Pulumi's state, encrypted
 * like any secret. Inside Kubernetes, mount the `clientSecretName` Secret instead.
 * @param name the Pulumi resource name for the Secret
 */
export function readClientCredentials(
  name: string,
  cluster: BinnacleCluster,
): pulumi.Output<ClientCredentials> {
  // A preview must not read a Secret that the update will create or change.
  const issued = knownValue(cluster.jobName).then((job) => job ?? pulumi.unknown);
  const id = pulumi
    .all([cluster.namespace, cluster.clientSecretName, issued])
    .apply(([namespace, secret]) => {
      if (secret === '') throw new Error('A cluster without TLS has no client Secret.');
      return `${namespace}/${secret}`;
    });
  const secret = kubernetes.core.v1.Secret.get(name, id, { parent: cluster });
  const text = (encoded: string | undefined): string =>
    Buffer.from(encoded ?? '', 'base64').toString('utf8');
  return pulumi.secret(
    secret.data.apply((data) => ({
      ca: text(data['ca.crt']),
      certificate: text(data['tls.crt']),
      key: text(data['tls.key']),
    })),
  );
}
