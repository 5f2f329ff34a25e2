// The program that `pulumi up` runs: one cluster, from the stack configuration.
import kubernetes from '@pulumi/kubernetes';
import * as pulumi from '@pulumi/pulumi';
import {
  BinnacleCluster,
  BinnacleImage,
  adoptRetained,
  type BinnacleClusterArgs,
} from '../components/index.ts';
import { repositoryOf } from '../objects/names.ts';
import { buildArgsOf, loadsIntoKind, pullPolicyOnKind, type StackSettings } from './keys.ts';
import { checkClientNamespaces, platformOfNodes } from './live-checks.ts';
import { readSettings } from './settings.ts';

const OUTPUTS = [
  'endpoint',
  'memberEndpoints',
  'namespace',
  'statefulSetName',
  'serviceName',
  'clientSecretName',
  'clientSecretNames',
] as const;

const NO_IMAGE = `This stack neither builds the image nor names its registry, so the members start only if the nodes already have it.
To build and push it, run: pulumi config set --path build.registry REGISTRY. On kind, set build.enabled to true. For a preloaded image, set image.registry to localhost.`;

/** Returns the stack outputs. */
export function deploy(): Record<string, pulumi.Output<unknown>> {
  const settings = readSettings();
  checkClientNamespaces(settings);
  const built = builtImage(settings);
  const connection = {
    ...(settings.context === '' ? {} : { context: settings.context }),
    // Update these in place. Otherwise the provider replaces them and everything that depends on
    // them.
    enableConfigMapMutable: true,
    enableSecretMutable: true,
  };
  const provider = new kubernetes.Provider('kubernetes', connection);
  const adopting = new kubernetes.Provider('kubernetes-adopting', {
    ...connection,
    upsertExistingObjects: true,
  });
  const cluster = new BinnacleCluster(
    'binnacle',
    { ...settings.cluster, ...built, namespace: settings.namespace },
    { provider, transformations: [adoptRetained(adopting)] },
  );
  return Object.fromEntries(OUTPUTS.map((name) => [name, cluster[name]]));
}

/** The arguments that replace the configured image, if the stack builds one. */
function builtImage(settings: StackSettings): BinnacleClusterArgs {
  const { build, cluster, config } = settings;
  const isKind = loadsIntoKind(build);
  if (!isKind && build.registry === '') {
    if (
      cluster.image?.registry === undefined &&
      repositoryOf(config.image).startsWith('localhost/')
    )
      void pulumi.log.warn(NO_IMAGE);
    return {};
  }
  const target = isKind
    ? { kindCluster: build.kindCluster }
    : { registry: build.registry, repository: config.image.repository };
  const { repository, tag, digest } = new BinnacleImage(
    'image',
    { ...target, ...buildArgsOf(settings), platform: platformOfNodes(settings) },
    { aliases: [{ type: 'binnacle:stack:KindImage' }] },
  );
  const pullPolicy = isKind ? pullPolicyOnKind(config) : config.image.pullPolicy;
  const image = { ...cluster.image, registry: '', repository, tag, digest, pullPolicy };
  return { image };
}
