// The component for the reconciler: certificates, TLS mode, volumes and declared clients.
import k8s from '@pulumi/kubernetes';
import * as pulumi from '@pulumi/pulumi';
import { clientEntries, kitClientsOf } from '../../node/src/operations/cluster-config/clients.ts';
import { reconcileAccess } from '../objects/access.ts';
import {
  caCertificate,
  caIssuer,
  CERTIFICATE_ROLES,
  certifiedClients,
  clientCertificate,
  roleCertificate,
  selfSignedIssuer,
} from '../objects/certificates.ts';
import { clientAccess } from '../objects/clients.ts';
import type { ClusterSetup, Manifest } from '../objects/index.ts';
import { reconcileCronJob, reconcileJob, reconcilerDeployment } from '../objects/reconciler.ts';
import { namesOf } from '../objects/names.ts';
import { declareAccess, declareRole } from './access.ts';
import type { ClusterArgs } from './args.ts';
import { withClearNamespace } from './workarounds/connection.ts';
import { countingJobs, withUniqueName } from './workarounds/job-name.ts';
import { after, unlessNew } from './workarounds/known-value.ts';
import {
  DELETE_FIRST,
  DISPOSABLE,
  JOB_TIMEOUT,
  RETRY_FAILED,
  SKIP_AWAIT,
  TEMPORARY,
} from './workarounds/provider-options.ts';
import { settingsOf, type Settings } from './settings/index.ts';

/** Arguments for the Reconciler component. */
export interface ReconcilerArgs {
  /** An existing namespace. Default: default. Required if the provider has another namespace. */
  namespace?: pulumi.Input<string>;
  /** The cluster's settings. */
  cluster?: ClusterArgs;
}

/**
 * The reconciler of a cluster. It issues and renews certificates, rotates the CA, changes the TLS
 * mode, expands and replaces volumes and maintains declared clients, all without downtime. Private
 * keys are generated inside Kubernetes and never enter Pulumi's state.
 */
export class Reconciler extends pulumi.ComponentResource {
  /** The client Secret (tls.crt, tls.key and ca.crt). Resolves once the Secret exists. */
  readonly clientSecretName: pulumi.Output<string>;
  /** The Secret of each declared client, in its namespace. Resolves once the Secrets exist. */
  readonly clientSecretNames: pulumi.Output<{ [client: string]: string }>;
  /** The server certificate Secret. Resolves once the Secret exists. */
  readonly serverSecretName: pulumi.Output<string>;
  /** The Job that applies the current configuration. Resolves once the Job has completed. */
  readonly jobName: pulumi.Output<string>;

  constructor(name: string, args: ReconcilerArgs, opts?: pulumi.ComponentResourceOptions) {
    const given = settingsOf(args.cluster, args.namespace);
    // Stored states have this type.
    const aliases = [{ type: 'binnacle:index:CertificateAuthority' }];
    super('binnacle:index:Reconciler', name, {}, pulumi.mergeOptions(opts, { aliases }));
    const settings = withClearNamespace(this, given, args.namespace);
    const outputs = declareReconciler(name, settings, this);
    this.clientSecretName = outputs.clientSecretName;
    this.clientSecretNames = outputs.clientSecretNames;
    this.serverSecretName = outputs.serverSecretName;
    this.jobName = outputs.jobName;
    this.registerOutputs(outputs);
  }
}

/** @returns the component's outputs */
function declareReconciler(name: string, settings: Settings, parent: pulumi.Resource) {
  const { config, derive, from } = settings;
  const needed = declareAccess(name, 'reconcile', settings, reconcileAccess, parent);
  if (config.tls.issuer === 'cert-manager')
    needed.push(...declareCertificates(name, settings, parent));
  const clients = clientEntries(config).map(([client]) =>
    declareClient(name, client, settings, parent),
  );
  needed.push(...clients.flatMap(({ role, binding }) => [role, binding]));
  // The Job does the work if this pod cannot start, for example under a ResourceQuota.
  needed.push(
    new k8s.apps.v1.Deployment(
      `${name}-deployment-reconciler`,
      from(reconcilerDeployment, SKIP_AWAIT),
      {
        parent,
        dependsOn: [...needed],
        aliases: [{ name: `${name}-deployment-clients` }],
        ...DISPOSABLE,
      },
    ),
  );

  const opts = { parent, dependsOn: needed };
  const jobArgs = from(reconcileJob, RETRY_FAILED);
  const cronJob = new k8s.batch.v1.CronJob(
    `${name}-cron-job-reconcile`,
    countingJobs(from(reconcileCronJob), jobArgs),
    { ...opts, ...DELETE_FIRST },
  );
  const job = new k8s.batch.v1.Job(`${name}-job-reconcile`, withUniqueName(jobArgs, cronJob), {
    ...opts,
    ...TEMPORARY,
    // Replacing the volumes copies the database twice for each member.
    ...(config.storage.generation > 1 ? { customTimeouts: { create: '3h' } } : JOB_TIMEOUT),
  });

  // The Secret names wait for the Job without depending on it. Otherwise, when the provider
  // recreates a failed Job, Pulumi would first delete every workload that mounts a Secret. A
  // preview hides the name of a Secret that does not exist yet, so that programs do not try to read
  // it.
  const secretName = (reader: pulumi.CustomResource, nameOf: (setup: ClusterSetup) => string) =>
    after([job], derive(nameOf)).apply((known) => unlessNew(reader, known));
  const ofClients = clients.map(
    ({ client, role }, index) =>
      [
        client,
        secretName(role, (setup) => kitClientsOf(setup.config)[index]!.secret.name),
      ] as const,
  );
  return {
    clientSecretName: secretName(cronJob, (setup) => namesOf(setup).clientTls),
    clientSecretNames: after([job], settings.namespace).apply(() =>
      pulumi.output(Object.fromEntries(ofClients)),
    ),
    serverSecretName: secretName(cronJob, (setup) => namesOf(setup).serverTls),
    jobName: pulumi.all([job.metadata, job.id]).apply(([metadata]) => metadata.name),
  };
}

function declareClient(name: string, client: string, { from }: Settings, parent: pulumi.Resource) {
  const access = (setup: ClusterSetup) => clientAccess(setup, client);
  const [role, binding] = declareRole(name, `-client-${client}`, from, access, {
    parent,
    ...DISPOSABLE,
  });
  return { client, role, binding };
}

function declareCertificates(
  name: string,
  { config, from }: Settings,
  parent: pulumi.Resource,
): pulumi.Resource[] {
  const declare = (
    id: string,
    builder: (setup: ClusterSetup) => Manifest<'Issuer' | 'Certificate'>,
  ) =>
    new k8s.apiextensions.CustomResource(
      `${name}-${id}`,
      { apiVersion: 'cert-manager.io/v1', ...from(builder) },
      { parent, ...DISPOSABLE },
    );
  const ownCa = () => [
    declare('issuer-ca-selfsigned', selfSignedIssuer),
    declare('certificate-ca', caCertificate),
    declare('issuer-ca', caIssuer),
  ];
  return [
    ...(config.tls.certManager.issuerName === '' ? ownCa() : []),
    ...CERTIFICATE_ROLES.map((role) =>
      declare(`certificate-${role}-tls`, (setup) => roleCertificate(setup, role)),
    ),
    ...certifiedClients(config).map((client) =>
      declare(`certificate-client-${client}-tls`, (setup) => clientCertificate(setup, client)),
    ),
  ];
}
