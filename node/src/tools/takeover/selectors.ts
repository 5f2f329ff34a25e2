// Finds the label selectors in Services, PodDisruptionBudgets, NetworkPolicies and monitors.
import { isDeepStrictEqual } from 'node:util';
import type { KubernetesObject } from '../../operations/kubernetes/index.ts';
import type { Labels } from './etcd-pod.ts';
import { isMap } from './findings.ts';

export const SELECTING_KINDS = 'services,poddisruptionbudgets,networkpolicies';
export const NAME_LABEL = 'app.kubernetes.io/name';

export interface LabelSelector {
  readonly matchLabels?: Labels;
  readonly matchExpressions?: readonly {
    readonly key: string;
    readonly operator: string;
    readonly values?: readonly string[];
  }[];
}

export interface Peer {
  readonly podSelector?: LabelSelector;
  readonly namespaceSelector?: LabelSelector;
}

export interface Rule {
  readonly from?: readonly Peer[];
  readonly to?: readonly Peer[];
  readonly ports?: readonly { port?: number | string; endPort?: number; protocol?: string }[];
}

export interface SelectingObject extends KubernetesObject {
  readonly spec: {
    /** Plain labels in a Service. */
    readonly selector?: LabelSelector | Labels;
    readonly podSelector?: LabelSelector;
    readonly policyTypes?: readonly string[];
    readonly ingress?: readonly Rule[];
    readonly egress?: readonly Rule[];
  };
}

export interface Selector extends LabelSelector {
  /** The JSON pointer of its `matchLabels` in the object. */
  readonly path: string;
  /** Set if it can select pods of another namespace than the object's. */
  readonly namespaces?: LabelSelector | undefined;
}

export const binnacleSelector = (name: string): Labels => ({
  [NAME_LABEL]: 'binnacle',
  'app.kubernetes.io/instance': name,
  'app.kubernetes.io/component': 'member',
});

export function selectorsOf({ kind = '', spec }: SelectingObject): Selector[] {
  const within = (path: string, selector?: LabelSelector, namespaces?: LabelSelector) =>
    selector === undefined ? [] : [{ ...selector, path: `${path}/matchLabels`, namespaces }];
  const among = (path: string, peers: readonly Peer[] = []): Selector[] =>
    peers.flatMap((peer, at) =>
      within(`${path}/${at}/podSelector`, peer.podSelector, peer.namespaceSelector),
    );
  if (kind === 'Service') {
    const matchLabels = spec.selector as Labels | undefined; // by the kind
    return matchLabels === undefined ? [] : [{ path: '/spec/selector', matchLabels }];
  }
  return [
    // A monitor names its namespaces in a way of its own, so it counts for all.
    ...within('/spec/selector', spec.selector, kind.endsWith('Monitor') ? {} : undefined),
    ...within('/spec/podSelector', spec.podSelector),
    ...(spec.ingress ?? []).flatMap(({ from }, at) => among(`/spec/ingress/${at}/from`, from)),
    ...(spec.egress ?? []).flatMap(({ to }, at) => among(`/spec/egress/${at}/to`, to)),
  ];
}

export const matches = (selector: Labels, labels: Labels = {}): boolean =>
  Object.entries(selector).every(([key, value]) => labels[key] === value);

export function selects(selector: LabelSelector, labels: Labels = {}): boolean {
  const { matchLabels = {}, matchExpressions = [] } = selector;
  const holds = matchExpressions.every(({ key, operator, values }) => {
    const has = values?.length ? values.some((value) => labels[key] === value) : key in labels;
    return has === (operator === 'In' || operator === 'Exists');
  });
  return holds && matches(matchLabels, labels);
}

/**
 * Whether the selector is meant for exactly the pods that `own` selects. One without the name label
 * also matches a parent chart's pods, which share the instance label. One without the instance
 * label also matches other releases. Binnacle's headless Service has no name label, but its component
 * is specific enough.
 */
export function isFor({ matchLabels = {}, matchExpressions }: LabelSelector, own: Labels): boolean {
  if (matchExpressions?.length) return false;
  const namesBoth = NAME_LABEL in matchLabels && 'app.kubernetes.io/instance' in matchLabels;
  const isHeadless = isDeepStrictEqual({ [NAME_LABEL]: 'binnacle', ...matchLabels }, own);
  return (
    isDeepStrictEqual(matchLabels, own) || isHeadless || (namesBoth && matches(matchLabels, own))
  );
}

/** A copy of any part of an object, in which each selector that `isChosen` is replaced. */
export function withSelectors<T>(
  part: T,
  isChosen: (selector: LabelSelector) => boolean,
  selector: LabelSelector,
): T {
  const replace = (key: string, value: unknown) =>
    /^(label|pod)Selector$|^selector$/.test(key) && isMap(value) && isChosen(value)
      ? selector
      : value;
  return JSON.parse(JSON.stringify(part ?? null), replace) ?? undefined;
}

/** A JSON patch that replaces the chosen selectors, and fails if one of them has changed. */
export function replacing(
  object: SelectingObject,
  isChosen: (selector: LabelSelector) => boolean,
  value: Labels,
): object[] {
  return selectorsOf(object)
    .filter(isChosen)
    .flatMap(({ path, matchLabels }) => [
      { op: 'test', path, value: matchLabels },
      { op: 'replace', path, value },
    ]);
}
