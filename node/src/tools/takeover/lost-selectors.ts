// The selectors outside the release that match etcd's pods, and would not match Binnacle's.
import { idOf, combined, type Conversion } from './findings.ts';
import { etcdSelectorOf, isInRelease, type Installation } from './installation.ts';
import {
  binnacleSelector,
  isFor,
  selectorsOf,
  selects,
  type LabelSelector,
  type SelectingObject,
} from './selectors.ts';
import { ownLabels } from './conversion/metadata.ts';

const NAMESPACE_LABEL = 'kubernetes.io/metadata.name';

/** @param elsewhere undefined if the objects of other namespaces could not be read */
export function lostSelectors(
  installation: Installation,
  elsewhere: readonly SelectingObject[] | undefined,
): Conversion {
  const { selecting } = installation;
  const unchecked = `NetworkPolicies and monitors in other namespaces were not checked, because you may not list them. Those that select app.kubernetes.io/name=etcd must also select binnacle`;
  return combined([
    ...[...selecting, ...(elsewhere ?? [])]
      .filter((object) => !isInRelease(installation, object))
      .map((object) => check(installation, object, selecting.includes(object))),
    { notes: elsewhere === undefined ? [unchecked] : [] },
  ]);
}

/** @param isPatched whether the takeover changes its selectors of exactly etcd's pods */
function check(
  installation: Installation,
  object: SelectingObject,
  isPatched: boolean,
): Conversion {
  const { name, namespace, set, pods, service } = installation;
  const isOfServices = object.kind === 'ServiceMonitor';
  const before = (isOfServices ? service : pods[0])?.metadata.labels ?? {};
  const kept = ownLabels(isOfServices ? set.metadata.labels : before);
  const after = { ...kept, ...binnacleSelector(name) };
  // Only the name of the namespace is known, so a selector of other labels may match it.
  const mayBeHere = ({ matchLabels = {} }: LabelSelector) =>
    (matchLabels[NAMESPACE_LABEL] ?? namespace) === namespace;
  const lost = selectorsOf(object)
    .filter(({ namespaces }) => (namespaces ? mayBeHere(namespaces) : isPatched))
    .filter((selector) => selects(selector, before) && !selects(selector, after));
  const id = isPatched ? idOf(object) : `${object.metadata.namespace}/${idOf(object)}`;
  if (lost.length === 0) return {};
  if (isPatched && lost.every((selector) => isFor(selector, etcdSelectorOf(installation))))
    return {
      notes: [`${id} is not part of the release. Change its selector in your own manifest too`],
    };
  const text = `It selects etcd by labels that will change. Make it also select app.kubernetes.io/name=binnacle and app.kubernetes.io/instance=${name}`;
  return { findings: [{ name: id, text }] };
}
