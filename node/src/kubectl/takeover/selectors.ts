// Finds the label selectors in Services, PodDisruptionBudgets and NetworkPolicies.
import { isDeepStrictEqual } from 'node:util';
import type { KubernetesObject } from '../../kubernetes/index.ts';
import type { Labels } from './etcd-pod.ts';

export const SELECTING_KINDS = 'services,poddisruptionbudgets,networkpolicies';
export const NAME_LABEL = 'app.kubernetes.io/name';

interface LabelSelector {
  readonly matchLabels?: Labels;
  readonly matchExpressions?: readonly object[];
}

type Peers = readonly { readonly podSelector?: LabelSelector }[];

export interface SelectingObject extends KubernetesObject {
  readonly spec: {
    /** Plain labels in a Service. */
    readonly selector?: LabelSelector | Labels;
    readonly podSelector?: LabelSelector;
    readonly ingress?: readonly { readonly from?: Peers }[];
    readonly egress?: readonly { readonly to?: Peers }[];
  };
}

export interface Selector {
  /** The JSON pointer of `labels` in the object. */
  readonly path: string;
  readonly labels: Labels;
}

/** Selectors with expressions, and empty ones, are left out. */
export function selectorsOf({ kind, spec }: SelectingObject): Selector[] {
  const within = (path: string, selector: LabelSelector | undefined): Selector[] =>
    selector?.matchLabels === undefined || selector.matchExpressions?.length
      ? []
      : [{ path: `${path}/matchLabels`, labels: selector.matchLabels }];
  const among = (path: string, peers: Peers = []): Selector[] =>
    peers.flatMap(({ podSelector }, at) => within(`${path}/${at}/podSelector`, podSelector));
  if (kind === 'Service') {
    const labels = spec.selector as Labels | undefined; // by the kind
    return labels === undefined ? [] : [{ path: '/spec/selector', labels }];
  }
  return [
    ...within('/spec/selector', spec.selector),
    ...within('/spec/podSelector', spec.podSelector),
    ...(spec.ingress ?? []).flatMap(({ from }, at) => among(`/spec/ingress/${at}/from`, from)),
    ...(spec.egress ?? []).flatMap(({ to }, at) => among(`/spec/egress/${at}/to`, to)),
  ];
}

export const matches = (selector: Labels, labels: Labels = {}): boolean =>
  Object.entries(selector).every(([key, value]) => labels[key] === value);

/**
 * Whether the selector is meant for exactly the pods that `own` selects. One without the name label
 * also matches a parent chart's pods, which share the instance label. One without the instance
 * label also matches other releases.
 */
export const isFor = (selector: Labels, own: Labels): boolean =>
  isDeepStrictEqual(selector, own) ||
  (NAME_LABEL in selector && 'app.kubernetes.io/instance' in selector && matches(selector, own));

/** A JSON patch that replaces the chosen selectors, and fails if one of them has changed. */
export function replacing(
  object: SelectingObject,
  isChosen: (labels: Labels) => boolean,
  value: Labels,
): object[] {
  return selectorsOf(object)
    .filter(({ labels }) => isChosen(labels))
    .flatMap(({ path, labels }) => [
      { op: 'test', path, value: labels },
      { op: 'replace', path, value },
    ]);
}

export const titleOf = ({ kind = '', metadata }: KubernetesObject): string =>
  `${kind} ${metadata.name ?? ''}`;
