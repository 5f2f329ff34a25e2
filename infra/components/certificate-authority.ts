// The released name of Reconciler. It is not a subclass, because Pulumi's schema for other
// languages includes only classes that extend ComponentResource directly.
import * as pulumi from '@pulumi/pulumi';
import type { ClusterArgs } from './args.ts';
import { withClearNamespace } from './workarounds/connection.ts';
import { declareReconciler } from './reconciler.ts';
import { settingsOf } from './settings/index.ts';

/** Arguments for the CertificateAuthority component. */
export interface CertificateAuthorityArgs {
  /** An existing namespace. Default: default. Required if the provider has another namespace. */
  namespace?: pulumi.Input<string>;
  /** The cluster's settings. */
  cluster?: ClusterArgs;
}

/** The former name of Reconciler. Switching to Reconciler keeps the resources. */
export class CertificateAuthority extends pulumi.ComponentResource {
  /** The client Secret (tls.crt, tls.key and ca.crt). Resolves once the Secret exists. */
  readonly clientSecretName: pulumi.Output<string>;
  /** The Secret of each declared client, in its namespace. Resolves once the Secrets exist. */
  readonly clientSecretNames: pulumi.Output<{ [client: string]: string }>;
  /** The server certificate Secret. Resolves once the Secret exists. */
  readonly serverSecretName: pulumi.Output<string>;
  /** The Job that applies the current configuration. Resolves once the Job has completed. */
  readonly jobName: pulumi.Output<string>;

  constructor(
    name: string,
    args: CertificateAuthorityArgs,
    opts?: pulumi.ComponentResourceOptions,
  ) {
    const given = settingsOf(args.cluster, args.namespace);
    super('binnacle:index:CertificateAuthority', name, {}, opts);
    const settings = withClearNamespace(this, given, args.namespace);
    const outputs = declareReconciler(name, settings, this);
    this.clientSecretName = outputs.clientSecretName;
    this.clientSecretNames = outputs.clientSecretNames;
    this.serverSecretName = outputs.serverSecretName;
    this.jobName = outputs.jobName;
    this.registerOutputs(outputs);
  }
}
