// The program that `pulumi up` runs: one cluster, from the stack configuration.
import { isAbsolute, join } from 'node:path';
import kubernetes from '@pulumi/kubernetes';
import * as pulumi from '@pulumi/pulumi';
import {
  BinnacleCluster,
  BinnacleImage,
  adoptRetained,
  type BinnacleClusterArgs,
} from '../components/index.ts';
import { rejection } from '../components/stop.ts';
import { repositoryOf } from '../objects/names.ts';
import { buildArgsOf, loadsIntoKind, pullPolicyOnKind, type StackSettings } from './keys.ts';
import {
  checkClientNamespaces,
  detectedPlatform,
  platformOfNodes,
  warnOfRestarts,
} from './live-checks.ts';
import { progressReporter, reportNotices } from './progress.ts';
import { sameSettings } from './same-settings.ts';
import { readSettings } from './settings.ts';

const OUTPUTS = [
  'endpoint',
  'memberEndpoints',
  'namespace',
  'image',
  'statefulSetName',
  'serviceName',
  'clientSecretName',
  'clientSecretNames',
  'certificateRevision',
] as const;

const NO_IMAGE = `This stack neither builds the image nor names its registry, so the update fails unless the nodes already have it.
To build and push it, run: pulumi config set --path build.registry REGISTRY. On kind, set build.enabled to true. For a preloaded image, set image.registry to localhost.`;

/** Returns the stack outputs. */
export const deploy = (): Promise<Record<string, unknown>> =>
  declareStack().catch((error: unknown) => {
    throw pulumi.RunError.isInstance(error) ? rejection(error.message) : error;
  });

async function declareStack(): Promise<Record<string, unknown>> {
  const settings = readSettings();
  const settingsId = await sameSettings(settings);
  checkClientNamespaces(settings);
  warnOfRestarts(settings);
  const reportProgress = await progressReporter(settings);
  const { commit = 'unknown', ...built } = builtImage(settings);
  const connection = {
    // Otherwise the SDK stores the path in KUBECONFIG in the state. The provider still reads the variable.
    kubeconfig: pulumi.output(undefined),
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
    { ...settings.cluster, ...detectedPlatform(settings), ...built, namespace: settings.namespace },
    { provider, transformations: [adoptRetained(adopting)] },
  );
  reportProgress(cluster);
  cluster.certificateRevision.apply(() => reportNotices(settings, cluster));
  return {
    ...Object.fromEntries(OUTPUTS.map((name) => [name, cluster[name]])),
    commit,
    settingsId,
  };
}

/** The arguments that replace the configured image, if the stack builds one. */
function builtImage(
  settings: StackSettings,
): BinnacleClusterArgs & { commit?: pulumi.Output<string> } {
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
  const args = { ...target, ...buildArgsOf(settings), platform: platformOfNodes(settings) };
  if (args.context !== undefined && !isAbsolute(args.context))
    args.context = join('dist', args.context);
  const { repository, tag, digest, commit } = new BinnacleImage('image', args, {
    aliases: [{ type: 'binnacle:stack:KindImage' }],
  });
  const pullPolicy = isKind ? pullPolicyOnKind(config) : config.image.pullPolicy;
  const image = { ...cluster.image, registry: '', repository, tag, digest, pullPolicy };
  return { image, commit };
}
