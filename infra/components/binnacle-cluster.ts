// The main component: a complete cluster. Renaming a resource requires an alias; a test pins the
// names.
import k8s from '@pulumi/kubernetes';
import * as pulumi from '@pulumi/pulumi';
import {
  CLIENT_PORT,
  podHosts,
  serviceHost,
} from '../../node/src/operations/kubernetes/addresses.ts';
import { warningsOf } from '../../node/src/operations/cluster-config/index.ts';
import { memberAccess } from '../objects/access.ts';
import type { ClusterSetup } from '../objects/index.ts';
import { imageCheckJob } from '../objects/jobs.ts';
import { hasBootstrapPod } from '../../node/src/operations/cluster-config/kit-file.ts';
import { kitConfigMap } from '../objects/config-map.ts';
import { certificateRevisionOf } from '../objects/kit-json.ts';
import { imageOf, namesOf, releaseOf } from '../objects/names.ts';
import type { ClusterArgs } from './args.ts';
import { Backup } from './backup.ts';
import { BinnacleImage } from './binnacle-image.ts';
import { withClearNamespace } from './workarounds/connection.ts';
import { RECORDED_FIELDS, sameCluster, withStorageLabel } from './workarounds/existing.ts';
import { after } from './workarounds/known-value.ts';
import { leftoverHooks, ownedBy } from './workarounds/leftovers.ts';
import { declareMembers } from './members.ts';
import { Monitoring } from './monitoring.ts';
import { canAwaitMembers } from './workarounds/needed-objects.ts';
import { reportNotices } from './workarounds/notices.ts';
import {
  DELETE_FIRST,
  DISPOSABLE,
  JOB_TIMEOUT,
  RETRY_FAILED,
  TEMPORARY,
} from './workarounds/provider-options.ts';
import { Reconciler } from './reconciler.ts';
import { settingsOf, type Settings } from './settings/index.ts';
import { failIfStuck } from './workarounds/stuck-job.ts';
import { supportedUpgrade } from './upgrade-guard.ts';
import { validAndUnique } from './workarounds/unique-name.ts';

/**
 * Cluster settings and namespace. All are optional; the default is three members with mutual TLS.
 */
export interface BinnacleClusterArgs extends ClusterArgs {
  /**
   * An existing namespace. The component does not manage it, because deleting it would delete the
   * data. Default: default. Required if the provider has another namespace.
   */
  namespace?: pulumi.Input<string>;
  /**
   * Runs the image in a Job before the members are changed, so that the update stops if the nodes
   * cannot pull or execute it. Default: true.
   */
  verifyImage?: boolean;
}

/**
 * An etcd-compatible cluster on Kubernetes. The member count, TLS mode, CA, volume size, image and
 * backups can all be changed without downtime.
 */
export class BinnacleCluster extends pulumi.ComponentResource {
  /** In-cluster URL of the client Service. Resolves once the members are ready. */
  readonly endpoint: pulumi.Output<string>;
  /** Member URLs, for client-side load balancing. Resolves once the members are ready. */
  readonly memberEndpoints: pulumi.Output<string[]>;
  /** Namespace of the cluster. */
  readonly namespace: pulumi.Output<string>;
  /** The image that the members run. */
  readonly image: pulumi.Output<string>;
  /** Name of the members' StatefulSet. */
  readonly statefulSetName: pulumi.Output<string>;
  /** Name of the client Service. */
  readonly serviceName: pulumi.Output<string>;
  /**
   * The client Secret (tls.crt, tls.key and ca.crt). Resolves once the Secret exists. Empty without
   * TLS.
   */
  readonly clientSecretName: pulumi.Output<string>;
  /** The Secret of each declared client, in its namespace. Resolves once the Secrets exist. */
  readonly clientSecretNames: pulumi.Output<{ [client: string]: string }>;
  /**
   * Changes with each setting that replaces the clients' certificates, once they are issued. As a
   * pod annotation, it restarts an application that reads them only at startup.
   */
  readonly certificateRevision: pulumi.Output<string>;
  /** The Job that applies the current configuration. Resolves once the Job has completed. */
  readonly jobName: pulumi.Output<string>;

  constructor(
    name: string,
    args: BinnacleClusterArgs = {},
    opts?: pulumi.ComponentResourceOptions,
  ) {
    const { namespace = 'default', verifyImage = true, ...cluster } = withPlainImage(args);
    const given = settingsOf(cluster, namespace);
    super('binnacle:index:BinnacleCluster', name, {}, opts);
    const settings = withClearNamespace(this, given, args.namespace);
    const { config, derive, from } = settings;
    derive((setup) => warningsOf(setup.config)).apply((texts) => {
      for (const text of texts) void pulumi.log.warn(text, this);
    });

    const { account, checked } = declareChecks(name, settings, this, verifyImage);
    const configMap = new k8s.core.v1.ConfigMap(`${name}-config-map-config`, from(kitConfigMap), {
      ...checked,
      ...DISPOSABLE,
    });
    const service = declareMembers(name, settings, checked, configMap);

    // The members and the reconciler must not depend on each other: members wait for
    // certificates, and the job waits for any existing members.
    const part = { namespace, cluster };
    const configured = { ...checked, dependsOn: [configMap] };
    const reconciler = new Reconciler(name, part, configured);
    if (hasBootstrapPod(config)) new Backup(name, part, configured);
    const { serviceMonitor, scrapedOtherwise } = config.monitoring;
    if (serviceMonitor.enabled || scrapedOtherwise) new Monitoring(name, part, checked);

    const canWait = pulumi.output(canAwaitMembers(settings, account, service));
    const whenReady = <T>(value: pulumi.OutputInstance<T>) =>
      canWait.apply((can) => (can ? dependingOn(service, value) : value));
    // Members wait for provided certificates, which a program may issue for these addresses.
    const address = <T>(of: (setup: ClusterSetup) => T) =>
      config.tls.issuer === 'provided' ? derive(of) : whenReady<T>(derive(of));
    this.endpoint = address(endpointOf);
    this.memberEndpoints = address(memberEndpointsOf);
    this.namespace = settings.namespace;
    this.image = derive(imageOf);
    this.statefulSetName = derive((setup) => namesOf(setup).statefulSet);
    this.serviceName = derive((setup) => namesOf(setup).client);
    this.clientSecretName = derive((setup) => setup.config.tls.mode).apply((mode) =>
      mode === 'plain' ? pulumi.output('') : whenReady(reconciler.clientSecretName),
    );
    this.clientSecretNames = reconciler.clientSecretNames;
    this.certificateRevision = reconciler.serverSecretName.apply(() =>
      derive(certificateRevisionOf),
    );
    this.jobName = reconciler.jobName;
    const place = pulumi.all([this.namespace, this.statefulSetName, this.jobName]);
    place.apply(([where, named]) => reportNotices(where, named, this, account));
    this.registerOutputs({
      jobName: this.jobName,
      certificateRevision: this.certificateRevision,
      endpoint: this.endpoint,
      memberEndpoints: this.memberEndpoints,
      namespace: this.namespace,
      image: this.image,
      statefulSetName: this.statefulSetName,
      serviceName: this.serviceName,
      clientSecretName: this.clientSecretName,
      clientSecretNames: this.clientSecretNames,
    });
  }
}

/**
 * The account records how the cluster was first deployed, and the Job runs the image.
 * @returns in `checked`, the options that keep other resources unchanged until both checks pass
 */
function declareChecks(
  name: string,
  settings: Settings,
  parent: pulumi.Resource,
  verifyImage: boolean,
): { account: pulumi.Resource; checked: pulumi.CustomResourceOptions } {
  const hooks = leftoverHooks(() => account);
  const isValid = pulumi.output(
    validAndUnique(parent, settings, () => account)
      .then(() => supportedUpgrade(settings, () => account))
      .then(() => true),
  );
  const account: k8s.core.v1.ServiceAccount = new k8s.core.v1.ServiceAccount(
    `${name}-service-account`,
    settings.from((setup) => withStorageLabel(memberAccess(setup).account, settings)),
    {
      parent,
      dependsOn: isValid.apply(() => settings.sources),
      ignoreChanges: RECORDED_FIELDS,
      ...hooks,
    },
  );
  const transformations = [ownedBy(account, hooks)];
  const opts = { parent, transformations, dependsOn: [sameCluster(account, settings)] };
  if (!verifyImage) return { account, checked: opts };
  const args = settings.from(imageCheckJob, RETRY_FAILED);
  const job = new k8s.batch.v1.Job(`${name}-job-image`, args, {
    ...opts,
    ...JOB_TIMEOUT,
    ...DELETE_FIRST,
    ...TEMPORARY,
  });
  const wanted = settings.derive((setup) => ({
    metadata: imageCheckJob(setup).metadata,
    graceMs: setup.config.rollout.startTimeoutSeconds * 1_000,
  }));
  void failIfStuck(job, wanted, parent);
  return { account, checked: { ...opts, dependsOn: [...opts.dependsOn, job] } };
}

function dependingOn<T>(resource: pulumi.CustomResource, value: pulumi.OutputInstance<T>) {
  const dependent = resource.urn.apply(() => value);
  return after([resource], dependent);
}

function withPlainImage(args: BinnacleClusterArgs): BinnacleClusterArgs {
  if (!(args.image instanceof BinnacleImage)) return args;
  const { repository, tag, digest } = args.image;
  return { ...args, image: { repository, tag, digest } };
}

const scheme = ({ config }: ClusterSetup): string =>
  config.tls.mode === 'plain' ? 'http' : 'https';

const endpointOf = (setup: ClusterSetup): string =>
  `${scheme(setup)}://${serviceHost(releaseOf(setup))}:${CLIENT_PORT}`;

const memberEndpointsOf = (setup: ClusterSetup): string[] =>
  podHosts(releaseOf(setup), setup.config.members).map(
    (host) => `${scheme(setup)}://${host}:${CLIENT_PORT}`,
  );
