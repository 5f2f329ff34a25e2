// The main component: a complete cluster.
import * as pulumi from '@pulumi/pulumi';
import { CLIENT_PORT, podHosts, serviceHost } from '../../node/src/kubernetes/addresses.ts';
import { warningsOf } from '../config.ts';
import { namesOf, releaseOf } from '../objects/names.ts';
import { IMAGE_CHECK, type Kit } from '../objects/index.ts';
import type { ClusterArgs } from './args.ts';
import { Backup } from './backup.ts';
import { BinnacleImage } from './binnacle-image.ts';
import { CertificateAuthority } from './certificate-authority.ts';
import { Monitoring } from './monitoring.ts';
import {
  RECORDED_FIELDS,
  sameCluster,
  sameStorage,
  sameVolumes,
  warnOfClass,
  withStorageLabel,
} from './existing.ts';
import { afterCheck, GATE_KEY, register, type Precondition } from './register.ts';
import { resolveCluster, splitOff, type PendingObject } from './resolve.ts';
import { failDeploymentWith, knownValue } from './sdk-workarounds.ts';
import { claimName } from './unique-name.ts';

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
   * cannot pull or execute it. Default: true if `image` is a BinnacleImage.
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

  constructor(
    name: string,
    args: BinnacleClusterArgs = {},
    opts?: pulumi.ComponentResourceOptions,
  ) {
    const { namespace = 'default', verifyImage, ...cluster } = withPlainImage(args);
    const { structure, kit, groups, objectsOf } = resolveCluster(cluster, namespace);
    super('binnacle:index:BinnacleCluster', name, {}, opts);
    kit.apply(({ config }) => warningsOf(config).map((text) => void pulumi.log.warn(text, this)));
    // Waiting for the validation delays the resources without making them depend on every argument.
    const validated = knownValue(kit).then(() => undefined);

    const where = pulumi.output(namespace).apply((known) => `${known}/${structure.name}`);
    const { config, checked } = registerMembers(this, name, groups.cluster, {
      validated,
      where,
      imageChecks: verifyImage === true ? objectsOf(IMAGE_CHECK) : [],
      isEphemeral: structure.storage.ephemeral,
    });
    const part = { namespace, cluster };
    const after = { parent: this, dependsOn: afterCheck(checked, [config]) };
    // The StatefulSet and the job must not depend on each other: members wait for certificates, and
    // the job waits for any existing members.
    const certificates = new CertificateAuthority(name, part, after);
    if (groups.backup.length > 0) new Backup(name, part, after);
    if (structure.monitoring.serviceMonitor.enabled)
      new Monitoring(name, part, { parent: this, dependsOn: afterCheck(checked, []) });

    this.namespace = kit.apply((known) => known.namespace);
    this.endpoint = kit.apply(endpointOf);
    this.memberEndpoints = kit.apply(memberEndpointsOf);
    const names = kit.apply(namesOf);
    this.statefulSetName = names.apply(({ statefulSet }) => statefulSet);
    this.serviceName = names.apply(({ client }) => client);
    const hasTls = structure.tls.mode !== 'plain';
    this.clientSecretName = hasTls ? certificates.clientSecretName : pulumi.output('');
    this.clientSecretNames = certificates.clientSecretNames;
    this.registerOutputs({
      endpoint: this.endpoint,
      memberEndpoints: this.memberEndpoints,
      namespace: this.namespace,
      statefulSetName: this.statefulSetName,
      serviceName: this.serviceName,
      clientSecretName: this.clientSecretName,
      clientSecretNames: this.clientSecretNames,
    });
  }
}

function withPlainImage(args: BinnacleClusterArgs): BinnacleClusterArgs {
  if (!(args.image instanceof BinnacleImage)) return args;
  const { repository, tag, digest } = args.image;
  return { ...args, image: { repository, tag, digest }, verifyImage: args.verifyImage ?? true };
}

interface Members {
  /** The ConfigMap that the jobs read. */
  readonly config: pulumi.Resource;
  /** Rejects if the configuration is invalid or does not fit the existing cluster. */
  readonly checked: Precondition;
}

interface Preconditions {
  /** Rejects if an output makes the configuration invalid. */
  readonly validated: Promise<void>;
  /** `namespace/name` of the cluster. */
  readonly where: pulumi.Output<string>;
  readonly imageChecks: readonly PendingObject[];
  readonly isEphemeral: boolean;
}

function registerMembers(
  parent: pulumi.ComponentResource,
  name: string,
  objects: readonly PendingObject[],
  { validated, where, imageChecks, isEphemeral }: Preconditions,
): Members {
  const { main: account, others: rest } = splitOff(objects, 'ServiceAccount');
  const { main, others } = splitOff(rest, 'StatefulSet');
  const { main: gate, others: ungated } = splitOff(others, 'Deployment', GATE_KEY);
  const { main: client, others: early } = splitOff(ungated, 'Service', 'service');
  // The account's provider, because a transformation can assign it.
  const claimed: Promise<void> = validated.then(() =>
    claimName(parent, first.getProvider('kubernetes:core:ServiceAccount'), where),
  );
  // It records how the cluster was first deployed. Nothing else changes until that has been checked.
  const first = register(withStorageLabel(account, isEphemeral), {
    parent,
    name,
    after: claimed,
    ignoreChanges: RECORDED_FIELDS,
  });
  const fits = claimed
    .then(() => sameCluster(first, where))
    .then(() => sameStorage(first, isEphemeral));
  const jobs = imageChecks.map((pending) => register(pending, { parent, name, after: fits }));
  const after = fits.then(() => jobs);
  const before = early.map((pending) => register(pending, { parent, name, after }));
  const members = register(main, { parent, name, dependsOn: [first, ...before] });
  warnOfClass(members, main, 'storage.class');
  const keepsVolumes = fits.then(() => sameVolumes(members, isEphemeral));
  failDeploymentWith(name, keepsVolumes);
  register(gate, { parent, name, dependsOn: [members], after: keepsVolumes });
  // Pulumi waits for a Service's endpoints, which exist only once members are ready.
  register(client, { parent, name, dependsOn: [members], after: keepsVolumes });
  const config = before[early.findIndex(({ key }) => key === 'config-map-config')]!;
  return { config, checked: after };
}

const scheme = ({ config }: Kit): string => (config.tls.mode === 'plain' ? 'http' : 'https');

const endpointOf = (kit: Kit): string =>
  `${scheme(kit)}://${serviceHost(releaseOf(kit))}:${CLIENT_PORT}`;

const memberEndpointsOf = (kit: Kit): string[] =>
  podHosts(releaseOf(kit), kit.config.members).map(
    (host) => `${scheme(kit)}://${host}:${CLIENT_PORT}`,
  );
