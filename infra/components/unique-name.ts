// Rejects two components of one program that describe the same cluster. Object names come from the
// `name` argument, whose default is the same for every component.
import { setImmediate as nextIteration } from 'node:timers/promises';
import * as pulumi from '@pulumi/pulumi';
import { knownValue, rejection } from './sdk-workarounds.ts';

/**
 * The component URNs for each `namespace/name`, by provider, because another provider may be another
 * Kubernetes cluster. The deployment's monitor stands for its default provider.
 */
const claims = new WeakMap<object, Map<string, Set<string>>>();

/**
 * @param where the cluster's `namespace/name`
 * @throws pulumi.RunError if another component has claimed it
 */
export async function claimName(
  component: pulumi.Resource,
  provider: pulumi.ProviderResource | undefined,
  where: pulumi.Output<string>,
): Promise<void> {
  const scope = provider ?? pulumi.runtime.getMonitor();
  const [place, urn] = await Promise.all([knownValue(where), knownValue(component.urn)]);
  if (scope === undefined || place === undefined || urn === undefined) return;
  const places = claims.get(scope) ?? new Map<string, Set<string>>();
  const owners = (places.get(place) ?? new Set<string>()).add(urn);
  claims.set(scope, places.set(place, owners));
  // Lets a component that is declared next to this one claim it too, so that neither proceeds.
  await nextIteration();
  if (owners.size === 1) return;
  const [namespace, name] = place.split('/');
  const names = [...owners].map((each) => each.split('::').at(-1)!).sort();
  throw rejection(
    `The BinnacleCluster components ${names.join(' and ')} would both manage cluster ${name} in namespace ${namespace}. Set a different name or namespace argument on the one that is not deployed yet.`,
  );
}
