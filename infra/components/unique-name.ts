// Rejects two components of one program that describe the same cluster. Object names come from the
// `name` argument, whose default is the same for every component.
import { setImmediate as nextIteration } from 'node:timers/promises';
import * as pulumi from '@pulumi/pulumi';
import { knownValue } from './known-value.ts';
import type { Settings } from './settings/index.ts';
import { stopDeployment } from './stop.ts';

/**
 * The component URNs for each `namespace/name`, by provider, because another provider may be another
 * Kubernetes cluster. The deployment's monitor stands for its default provider.
 */
const claims = new WeakMap<object, Map<string, Set<string>>>();

/**
 * Resolves once all arguments are valid and no other component has claimed the cluster.
 * @param first returns the component's first resource, to which a transformation can assign a provider
 */
export async function validAndUnique(
  component: pulumi.Resource,
  settings: Settings,
  first: () => pulumi.Resource,
): Promise<void> {
  const [namespace, urn] = await Promise.all([settings.namespace, component.urn].map(knownValue));
  const scope =
    first().getProvider('kubernetes:core:ServiceAccount') ?? pulumi.runtime.getMonitor();
  if (scope === undefined || namespace === undefined || urn === undefined) return;
  const { name } = settings.config;
  const places = claims.get(scope) ?? new Map<string, Set<string>>();
  const owners = (places.get(`${namespace}/${name}`) ?? new Set<string>()).add(urn);
  claims.set(scope, places.set(`${namespace}/${name}`, owners));
  // Lets a component that is declared next to this one claim it too, so that neither proceeds.
  await nextIteration();
  if (owners.size === 1) return;
  const names = [...owners].map((each) => each.split('::').at(-1)!).sort();
  return stopDeployment(
    `The BinnacleCluster components ${names.join(' and ')} would both manage cluster ${name} in namespace ${namespace}. Set a different name or namespace argument on the one that is not deployed yet.`,
  );
}
