// The component for the reconcile job: certificates, TLS mode and volumes.
import type kubernetes from '@pulumi/kubernetes';
import * as pulumi from '@pulumi/pulumi';
import { kitClientsOf } from '../config/clients.ts';
import { namesOf } from '../objects/names.ts';
import type { ClusterArgs } from './args.ts';
import { countingJobs, withUniqueName } from './job-name.ts';
import { register, registerInOrder, type RegisterOptions } from './register.ts';
import { resolveCluster, splitOff, type PendingObject } from './resolve.ts';
import { knownValue } from './sdk-workarounds.ts';

/** Arguments for the CertificateAuthority component. */
export interface CertificateAuthorityArgs {
  /** An existing namespace. Default: default. */
  namespace?: pulumi.Input<string>;
  /** The cluster's settings. */
  cluster?: ClusterArgs;
}

/**
 * The reconcile job of a cluster. It issues and renews certificates, rotates the CA, changes the
 * TLS mode and expands volumes, all without downtime. Private keys are generated inside Kubernetes
 * and never enter Pulumi's state.
 */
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
    const { kit, groups } = resolveCluster(args.cluster ?? {}, args.namespace);
    super('binnacle:index:CertificateAuthority', name, {}, opts);
    const job = registerJobs(groups.certificates, { parent: this, name });
    // The Secret names wait for the Job without depending on it. Otherwise, when the provider
    // recreates a failed Job, Pulumi would first delete every workload that mounts a Secret.
    const done = pulumi.output(knownValue(job.id).then((id) => id ?? pulumi.unknown));
    const names = pulumi.all([kit, done]).apply(([known]) => namesOf(known));
    this.clientSecretName = names.apply(({ clientTls }) => clientTls);
    this.clientSecretNames = pulumi
      .all([kit, done])
      .apply(([{ config }]) =>
        Object.fromEntries(kitClientsOf(config).map((each) => [each.name, each.secret.name])),
      );
    this.serverSecretName = names.apply(({ serverTls }) => serverTls);
    this.jobName = pulumi.all([job.metadata, job.id]).apply(([metadata]) => metadata.name);
    this.registerOutputs({
      clientSecretName: this.clientSecretName,
      clientSecretNames: this.clientSecretNames,
      serverSecretName: this.serverSecretName,
      jobName: this.jobName,
    });
  }
}

/** @returns the Job, which is registered after all other objects */
function registerJobs(
  objects: readonly PendingObject[],
  options: RegisterOptions,
): kubernetes.batch.v1.Job {
  const { main: job, others: rest } = splitOff(objects, 'Job');
  const { main: cronJob, others } = splitOff(rest, 'CronJob');
  const dependsOn = registerInOrder(others, options).map(({ resource }) => resource);
  const counter = register(countingJobs(cronJob, job), { ...options, dependsOn });
  return register(withUniqueName(job, counter), {
    ...options,
    dependsOn,
  }) as kubernetes.batch.v1.Job;
}
