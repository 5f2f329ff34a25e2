// Pulumi rejects two resources with one URN, but not two that describe the same Kubernetes objects.
// Object names come from the `name` argument, whose default is the same for every component. This
// rejects two components of one program that describe the same cluster.
import { setImmediate as nextIteration } from 'node:timers/promises';
import * as pulumi from '@pulumi/pulumi';
import { currentUpdate } from './host.ts';
import { knownValue } from './known-value.ts';
import type { Settings } from '../settings/index.ts';
import { stopDeployment } from './stop.ts';

/** For each update, the URNs of the components that describe each cluster. */
const claims = new WeakMap<object, Map<string, Set<string>>>();

/**
 * Resolves once all arguments are valid and no other component has claimed the cluster.
 * @param first returns the component's first resource, to which a transformation can assign a
 * provider
 */
export async function validAndUnique(
  component: pulumi.Resource,
  settings: Settings,
  first: () => pulumi.Resource,
): Promise<void> {
  const [namespace, urn] = await Promise.all([settings.namespace, component.urn].map(knownValue));
  const update = currentUpdate();
  if (update === undefined || namespace === undefined || urn === undefined) return;
  const { name } = settings.config;
  // Another provider may be another Kubernetes cluster.
  const provider = first().getProvider('kubernetes:core:ServiceAccount');
  const place = `${provider ? await knownValue(provider.urn) : ''}/${namespace}/${name}`;
  const places = claims.get(update) ?? new Map<string, Set<string>>();
  const owners = (places.get(place) ?? new Set<string>()).add(urn);
  claims.set(update, places.set(place, owners));
  // Lets a component that is declared next to this one claim it too, so that neither proceeds.
  await nextIteration();
  if (owners.size === 1) return;
  const names = [...owners].map((each) => each.split('::').at(-1)!).sort();
  return stopDeployment(
    `The BinnacleCluster components ${names.join(' and ')} would both manage cluster ${name} in namespace ${namespace}. Set a different name or namespace argument on the one that is not deployed yet.`,
  );
}
