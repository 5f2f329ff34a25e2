// The main component: a complete cluster. Renaming a resource requires an alias; a test pins the names.
import k8s from '@pulumi/kubernetes';
import * as pulumi from '@pulumi/pulumi';
import { CLIENT_PORT, podHosts, serviceHost } from '../../node/src/kubernetes/addresses.ts';
import { warningsOf } from '../../node/src/cluster-config/index.ts';
import { memberAccess } from '../objects/access.ts';
import { disruptionBudget } from '../objects/disruption.ts';
import type { Kit } from '../objects/index.ts';
import { imageCheckJob } from '../objects/jobs.ts';
import { certificateRevisionOf, hasBootstrap, kitConfigMap } from '../objects/kit-json.ts';
import { imageOf, namesOf, releaseOf } from '../objects/names.ts';
import { egressPolicy, hasEgressPolicies, networkPolicy } from '../objects/network-policy.ts';
import { bootstrappedStatefulSet } from '../objects/recovery.ts';
import { rolloutGate } from '../objects/rollout-gate.ts';
import { clientService, headlessService, memberService } from '../objects/services.ts';
import { statefulSet } from '../objects/stateful-set.ts';
import type { ClusterArgs } from './args.ts';
import { Backup } from './backup.ts';
import { BinnacleImage } from './binnacle-image.ts';
import {
  RECORDED_FIELDS,
  sameCluster,
  sameVolumes,
  warnOfClass,
  withStorageLabel,
} from './existing.ts';
import { Monitoring } from './monitoring.ts';
import { DELETE_FIRST, JOB_TIMEOUT, RETRY_FAILED, SKIP_AWAIT } from './provider-options.ts';
import { Reconciler } from './reconciler.ts';
import { settingsOf, type Settings } from './settings.ts';
import { validAndUnique } from './unique-name.ts';

/**
 * Cluster settings and namespace. All are optional; the default is three members with mutual TLS.
 */
export interface BinnacleClusterArgs extends ClusterArgs {
  /**
   * An existing namespace. The component does not manage it, because deleting it would delete the
   * data. Default: default.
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
  /** In-cluster URL of the client Service. */
  readonly endpoint: pulumi.Output<string>;
  /** Member URLs, for client-side load balancing. */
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
   * Changes with each setting that replaces the clients' certificates, once they are issued. As a pod
   * annotation, it restarts an application that reads them only at startup.
   */
  readonly certificateRevision: pulumi.Output<string>;

  constructor(
    name: string,
    args: BinnacleClusterArgs = {},
    opts?: pulumi.ComponentResourceOptions,
  ) {
    const { namespace = 'default', verifyImage = true, ...cluster } = withPlainImage(args);
    const settings = settingsOf(cluster, namespace);
    super('binnacle:index:BinnacleCluster', name, {}, opts);
    const { config, kit, from } = settings;
    kit.apply((known) => warningsOf(known.config).map((text) => void pulumi.log.warn(text, this)));

    // The account records how the cluster was first deployed, and the Job runs the image. Nothing
    // else changes until both checks have passed.
    const account: k8s.core.v1.ServiceAccount = new k8s.core.v1.ServiceAccount(
      `${name}-service-account`,
      from((known) => withStorageLabel(memberAccess(known, false).account, settings)),
      {
        parent: this,
        dependsOn: validAndUnique(this, settings, () => account),
        ignoreChanges: RECORDED_FIELDS,
      },
    );
    const checks: pulumi.Input<pulumi.Resource>[] = [sameCluster(account, settings)];
    if (verifyImage) {
      const options = { parent: this, dependsOn: [...checks], ...JOB_TIMEOUT, ...DELETE_FIRST };
      checks.push(
        new k8s.batch.v1.Job(`${name}-job-image`, from(imageCheckJob, RETRY_FAILED), options),
      );
    }
    const checked = { parent: this, dependsOn: checks };

    const configMap = new k8s.core.v1.ConfigMap(
      `${name}-config-map-config`,
      from(kitConfigMap),
      checked,
    );
    declareMembers(name, settings, checked, configMap);

    // The members and the reconciler must not depend on each other: members wait for
    // certificates, and the job waits for any existing members.
    const part = { namespace, cluster };
    const configured = { parent: this, dependsOn: [configMap] };
    const reconciler = new Reconciler(name, part, configured);
    if (config.backup.enabled || hasBootstrap(config)) new Backup(name, part, configured);
    const { serviceMonitor, scrapedOtherwise } = config.monitoring;
    if (serviceMonitor.enabled || scrapedOtherwise) new Monitoring(name, part, checked);

    const names = kit.apply(namesOf);
    this.endpoint = kit.apply(endpointOf);
    this.memberEndpoints = kit.apply(memberEndpointsOf);
    this.namespace = kit.apply((known) => known.namespace);
    this.image = kit.apply(imageOf);
    this.statefulSetName = names.statefulSet;
    this.serviceName = names.client;
    this.clientSecretName =
      config.tls.mode === 'plain' ? pulumi.output('') : reconciler.clientSecretName;
    this.clientSecretNames = reconciler.clientSecretNames;
    this.certificateRevision = this.clientSecretNames.apply(() => kit.apply(certificateRevisionOf));
    this.registerOutputs({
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

/** The StatefulSet, after what its pods need and before what waits for them. */
function declareMembers(
  name: string,
  settings: Settings,
  opts: pulumi.CustomResourceOptions,
  configMap: k8s.core.v1.ConfigMap,
): void {
  const { config, kit, from } = settings;
  const access = (known: Kit) => memberAccess(known, hasBootstrap(config));
  const needed: pulumi.Resource[] = [
    configMap,
    new k8s.rbac.v1.Role(
      `${name}-role`,
      from((known) => access(known).role),
      opts,
    ),
    new k8s.rbac.v1.RoleBinding(
      `${name}-role-binding`,
      from((known) => access(known).binding),
      opts,
    ),
    new k8s.core.v1.Service(`${name}-service-headless`, from(headlessService), opts),
  ];
  if (config.networkPolicy.enabled)
    needed.push(
      new k8s.networking.v1.NetworkPolicy(`${name}-network-policy`, from(networkPolicy), opts),
    );
  if (hasEgressPolicies(config))
    needed.push(
      new k8s.networking.v1.NetworkPolicy(
        `${name}-network-policy-egress`,
        from(egressPolicy),
        opts,
      ),
    );
  if (config.disruptionBudget.enabled)
    needed.push(
      new k8s.policy.v1.PodDisruptionBudget(
        `${name}-pod-disruption-budget`,
        from(disruptionBudget),
        opts,
      ),
    );

  const moving = config.storage.generation > 1 && MOVING;
  const members = new k8s.apps.v1.StatefulSet(
    `${name}-stateful-set`,
    from(hasBootstrap(config) ? bootstrappedStatefulSet : statefulSet),
    { ...opts, dependsOn: needed, ...MEMBERS, ...moving },
  );
  const claim = members.spec.apply((spec) => spec?.volumeClaimTemplates?.[0]?.spec);
  // After a replacement the template is outdated, and only the job knows the volumes' class.
  if (config.storage.generation === 1)
    warnOfClass(members, 'storage.class', kit.config.storage.class, claim);

  // Pulumi waits for a Service's endpoints, which exist only once members are ready.
  const endpoints = config.stopped ? SKIP_AWAIT : {};
  const running = { ...opts, dependsOn: [sameVolumes(members, settings)] };
  new k8s.apps.v1.Deployment(`${name}-deployment-rollout`, from(rolloutGate, GATE_OPEN), {
    ...running,
    ...GATE,
    ...moving,
  });
  new k8s.core.v1.Service(`${name}-service`, from(clientService, endpoints), running);
  for (let ordinal = 0; config.memberServices.enabled && ordinal < config.members; ordinal++) {
    const service = from((known) => memberService(known, ordinal), endpoints);
    new k8s.core.v1.Service(`${name}-service-${ordinal}`, service, running);
  }
}

/** Members that move to other nodes are updated only as fast as the database is copied. */
const MOVING = { customTimeouts: { create: '3h', update: '3h' } };

const MEMBERS = {
  // The field is immutable, so the provider would replace the StatefulSet and stop every member.
  // The reconciler expands and replaces volumes instead.
  ignoreChanges: ['spec.volumeClaimTemplates'],
  // A rolling update waits for each member to catch up before the next.
  customTimeouts: { create: '20m', update: '40m' },
};

/**
 * The provider can take a StatefulSet's status from before an update for its result. The leader scales
 * the gate to zero only when the rollout has finished.
 */
const GATE_OPEN = { 'pulumi.com/waitFor': 'jsonpath={.spec.replicas}=0' };
const GATE = { customTimeouts: { create: '40m', update: '40m' }, ...DELETE_FIRST };

function withPlainImage(args: BinnacleClusterArgs): BinnacleClusterArgs {
  if (!(args.image instanceof BinnacleImage)) return args;
  const { repository, tag, digest } = args.image;
  return { ...args, image: { repository, tag, digest } };
}

const scheme = ({ config }: Kit): string => (config.tls.mode === 'plain' ? 'http' : 'https');

const endpointOf = (kit: Kit): string =>
  `${scheme(kit)}://${serviceHost(releaseOf(kit))}:${CLIENT_PORT}`;

const memberEndpointsOf = (kit: Kit): string[] =>
  podHosts(releaseOf(kit), kit.config.members).map(
    (host) => `${scheme(kit)}://${host}:${CLIENT_PORT}`,
  );
