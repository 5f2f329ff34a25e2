// The Kubernetes provider cannot read an object that may be missing, or its logs. This runs kubectl
// instead, against the cluster that a resource's provider is configured for.
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as pulumi from '@pulumi/pulumi';
import { Kubectl } from '../../../node/src/tools/kubectl/kubectl.ts';
import type { Settings } from '../settings/index.ts';
import { knownValue } from './known-value.ts';
import { kubeconfigFiles } from './kubeconfig.ts';
import { stopDeployment } from './stop.ts';

/** Does nothing if kubectl cannot follow the provider's settings. */
export async function withKubectl<T>(
  resource: pulumi.Resource,
  namespace: string,
  use: (kubectl: Kubectl) => Promise<T>,
): Promise<T | undefined> {
  const setting = (key: string) => providerSetting(resource, key);
  if ((await setting('renderYamlToDirectory')) || (await setting('cluster'))) return undefined;
  // In a preview, the Kubernetes cluster itself may not exist yet.
  const provider = resource.getProvider('kubernetes:core:ServiceAccount');
  const place = ['kubeconfig', 'context'].map(
    (key): unknown => provider && Reflect.get(provider, key),
  );
  if ((await knownValue(pulumi.output(place))) === undefined) return undefined;
  const context = await setting('context');
  const kubeconfig = await setting('kubeconfig');
  if (kubeconfig === '' || kubeconfig === process.env['KUBECONFIG']) {
    const isInPod = process.env['KUBERNETES_SERVICE_HOST'] !== undefined;
    const isConfigured = isInPod || kubeconfigFiles(process.env).length > 0;
    return isConfigured ? use(new Kubectl(context, namespace)) : undefined;
  }
  if (existsSync(kubeconfig)) return use(new Kubectl(context, namespace, kubeconfig));
  const directory = mkdtempSync(join(tmpdir(), 'binnacle-kubeconfig-'));
  try {
    writeFileSync(join(directory, 'config'), kubeconfig);
    return await use(new Kubectl(context, namespace, join(directory, 'config')));
  } finally {
    rmSync(directory, { recursive: true });
  }
}

/**
 * Other resources default to their provider's namespace, but these components default to `default`.
 * Following the provider would move the clusters of existing programs, and ignoring it would put the
 * keys where another team can read them, so the program must choose.
 * @param namespace the component's argument
 * @returns settings whose `sources` resolve only if the namespace is unambiguous
 */
export function withClearNamespace(
  component: pulumi.Resource,
  settings: Settings,
  namespace: pulumi.Input<string> | undefined,
): Settings {
  if (namespace !== undefined) return settings;
  const checked = providerSetting(component, 'namespace').then((provided) => {
    if (provided === '' || provided === 'default') return true;
    return stopDeployment(
      `namespace: is not set, but the provider has the namespace ${provided}. ` +
        `For a new cluster, set namespace to ${provided}. For an existing cluster, set it to default, where the cluster runs.`,
    );
  });
  return { ...settings, sources: pulumi.output(checked).apply(() => settings.sources) };
}

async function providerSetting(resource: pulumi.Resource, key: string): Promise<string> {
  const provider = resource.getProvider('kubernetes:core:ServiceAccount');
  if (provider === undefined) return new pulumi.Config('kubernetes').get(key) ?? '';
  // Every input of a resource is also an output, although the provider's class declares none.
  const value: unknown = await knownValue(pulumi.output(Reflect.get(provider, key)));
  return typeof value === 'object' ? JSON.stringify(value) : ((value as string | undefined) ?? '');
}
