// Jobs share the image, the placement, the limits and other settings with the members. While a new
// pod template does not work, a Job gets those settings from the members' previous one.
import { isDeepStrictEqual } from 'node:util';
import { parseQuantity } from './quantity.ts';
import type { ControllerRevision, StatefulSet } from './types.ts';

type Fields = Readonly<Record<string, unknown>>;
/** A value in the Job's template, in the members' newest template, and in their previous one. */
type Versions<T> = readonly [own: T, newest: T, previous: T];

/** Fields of the pod spec that are merged item by item, or that Jobs do not share. */
const NOT_COPIED = [
  'containers',
  'initContainers',
  'volumes',
  'affinity',
  'topologySpreadConstraints',
];

/** The name of the ControllerRevision with the previous template, unless a rollout has finished. */
export function previousRevisionOf({ status }: StatefulSet): string | undefined {
  return status?.currentRevision === status?.updateRevision ? undefined : status?.currentRevision;
}

/** Undoes in a Job's pod template each change that it shares with the members' newest template. */
export function withPreviousSettings<Template extends object>(
  template: Template,
  set: StatefulSet,
  revision: ControllerRevision,
): Template {
  const templates = [template, set.spec?.template, revision.data?.spec?.template] as const;
  const specs = fieldOf(templates, 'spec');
  const [[own, ...sidecars], newest, previous] = listOf(specs, 'containers');
  const [member, formerMember] = [newest, previous].map((all) =>
    all.find(({ name }) => name === 'binnacle'),
  );
  // Before a takeover, the previous template ran etcd.
  if (own === undefined || member === undefined || formerMember === undefined) return template;
  const containers = [own, member, formerMember] as const;
  const metadata = fieldOf(templates, 'metadata');
  const container = {
    ...reverted(containers, (key) => key === 'image' || key === 'imagePullPolicy'),
    env: revertedItems(listOf(containers, 'env'), 'name'),
    volumeMounts: revertedItems(listOf(containers, 'volumeMounts'), 'mountPath'),
    resources: revertedResources(fieldOf(containers, 'resources')),
  };
  return {
    ...template,
    metadata: {
      ...metadata[0],
      labels: reverted(fieldOf(metadata, 'labels')),
      annotations: reverted(fieldOf(metadata, 'annotations')),
    },
    spec: {
      ...reverted(specs, (key) => !NOT_COPIED.includes(key)),
      containers: [container, ...sidecars],
      volumes: revertedItems(listOf(specs, 'volumes'), 'name'),
    },
  };
}

// The API server has validated the types of these fields.
const valueOf = <T>(versions: Versions<object | undefined>, key: string, absent: T) =>
  versions.map((one = {}) => Reflect.get(one, key) ?? absent) as unknown as Versions<T>;
const fieldOf = (versions: Versions<object | undefined>, key: string) =>
  valueOf<Fields>(versions, key, {});
const listOf = (versions: Versions<Fields>, key: string) => valueOf<Fields[]>(versions, key, []);

function reverted([own, newest, previous]: Versions<Fields>, isShared = (_key: string) => true) {
  const entries = Object.keys({ ...previous, ...own }).map((key) => {
    const isInherited = isShared(key) && isDeepStrictEqual(own[key], newest[key]);
    return [key, isInherited ? previous[key] : own[key]] as const;
  });
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined));
}

/** The Job's own order is kept, because a variable can refer to an earlier one. */
function revertedItems([own, newest, previous]: Versions<Fields[]>, key: string): unknown[] {
  const byKey = (items: Fields[]) => Object.fromEntries(items.map((one) => [one[key], one]));
  const items = reverted([byKey(own), byKey(newest), byKey(previous)]);
  return Object.keys({ ...byKey(own), ...items }).flatMap((name) => items[name] ?? []);
}

/** A request never grows, because a Job has to fit alongside the members. */
function revertedResources(resources: Versions<Fields>): Fields {
  const limits = reverted(fieldOf(resources, 'limits'));
  const requests = fieldOf(resources, 'requests');
  const former = reverted(requests);
  const valueIn = (amount: unknown) => parseQuantity(amount as string) ?? Infinity;
  const smallest = Object.entries(requests[0]).map(([name, amount]) => [
    name,
    [former[name], limits[name]]
      .filter((one) => one !== undefined)
      .reduce((least, one) => (valueIn(one) < valueIn(least) ? one : least), amount),
  ]);
  return { ...resources[0], limits, requests: Object.fromEntries(smallest) };
}
