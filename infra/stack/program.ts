// The program that `pulumi up` runs: one cluster, from the stack configuration.
import kubernetes from '@pulumi/kubernetes';
import * as pulumi from '@pulumi/pulumi';
import { BinnacleCluster, adoptRetained } from '../components/index.ts';
import { rejection } from '../components/workarounds/stop.ts';
import { stackImage } from './image.ts';
import type { StackSettings } from './keys.ts';
import {
  checkClientNamespaces,
  compareClaims,
  detectedPlatform,
  announceRotation,
} from './live-checks.ts';
import { progressReporter } from './progress.ts';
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

/** Returns the stack outputs. */
export const deploy = (): Promise<Record<string, unknown>> =>
  declareStack().catch((error: unknown) => {
    throw pulumi.RunError.isInstance(error) ? rejection(error.message) : error;
  });

async function declareStack(): Promise<Record<string, unknown>> {
  const settings = readSettings();
  const settingsId = await sameSettings(settings);
  await checkClientNamespaces(settings);
  // Pulumi starts the providers while kubectl reads the cluster.
  const { provider, adopting } = kubernetesProviders(settings);
  const [{ commit, image }, platform, reportProgress] = await Promise.all([
    stackImage(settings),
    detectedPlatform(settings),
    progressReporter(settings),
    compareClaims(settings),
    announceRotation(settings),
  ]);
  const cluster = new BinnacleCluster(
    'binnacle',
    {
      ...settings.cluster,
      ...platform,
      image: { ...settings.cluster.image, ...image },
      namespace: settings.namespace,
    },
    { provider, transformations: [adoptRetained(adopting)] },
  );
  reportProgress(cluster);
  return {
    ...Object.fromEntries(OUTPUTS.map((name) => [name, cluster[name]])),
    commit,
    settingsId,
  };
}

function kubernetesProviders({ context }: StackSettings) {
  const connection = {
    // Otherwise the SDK stores the path in KUBECONFIG in the state. The provider still reads the
    // variable.
    kubeconfig: pulumi.output(undefined),
    ...(context === '' ? {} : { context }),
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
  return { provider, adopting };
}
