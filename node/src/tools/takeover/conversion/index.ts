// Converts an etcd to values of Binnacle's chart. Each part reads the objects as they are, carries
// over what it can, lists what is known to have no effect, and reports everything else.
import { VALUE_TARGETS, isBitnamiValue } from '../../../operations/cluster-config/index.ts';
import {
  combined,
  isMap,
  isUnset,
  valueAt,
  type Conversion,
  type Finding,
  type Values,
} from '../findings.ts';
import { clusterDomainOf, type Installation } from '../installation.ts';
import { isDeepStrictEqual } from 'node:util';
import { convertFlags } from './flags.ts';
import { convertNetworkPolicies } from './network-policies.ts';
import { convertObjects } from './objects.ts';
import { convertPod } from './pod.ts';
import { convertService } from './service.ts';
import { convertStorage } from './storage.ts';

/** @param more what was converted with access to the cluster */
export function convert(installation: Installation, ...more: Conversion[]): Required<Conversion> {
  const { name, set, release } = installation;
  // A parent chart may derive its address for etcd from this value, if it is set.
  const isUsualName = release !== undefined && name === `${release.name}-${release.path.at(-1)}`;
  const names = {
    fullnameOverride: isUsualName ? undefined : name,
    clusterDomain: clusterDomainOf(installation),
  };
  const all = combined([
    { values: { ...names, members: set.spec.replicas } },
    ...[convertStorage, convertService, convertNetworkPolicies].map((part) => part(installation)),
    ...more,
    ...[convertFlags, convertPod, convertObjects].map((part) => part(installation)),
    { findings: release ? unknownValues(release.values, release.defaults) : [] },
  ]);
  const inherited = release?.path.length ? inheritedKeys(release.values, all.values) : [];
  return { ...all, values: pruned(all.values, inherited) };
}

/** A known value takes effect through the objects, where it is carried over or reported. */
function unknownValues(values: Values, defaults: unknown, prefix = ''): Finding[] {
  return Object.entries(values).flatMap(([key, value]): Finding[] => {
    const [path, usual] = [`${prefix}${key}`, valueAt(defaults, [key])];
    if (isUnset(value) || isDeepStrictEqual(value, usual) || isBitnamiValue(path)) return [];
    if (isMap(value)) return unknownValues(value, usual, `${path}.`);
    return [{ name: `values.${path}`, text: 'This value is unknown, and is not carried over' }];
  });
}

/**
 * As a subchart, the chart reads these keys from the parent's values. In the file, they would
 * override every later change of those.
 */
const inheritedKeys = (parent: Values, own: Values): string[] =>
  Object.entries(VALUE_TARGETS).flatMap(([key, target]) => {
    const [given, converted] = [valueAt(parent, key.split('.')), valueAt(own, target.split('.'))];
    return given !== undefined && `${given}` === `${converted}` ? target : [];
  });

/** Without the sections that are empty, and without the keys at `omitted`. Lists stay as they are. */
function pruned(values: Values, omitted: readonly string[], prefix = ''): Values {
  const entries = Object.entries(values).flatMap(([key, value]) => {
    const inner = isMap(value) ? pruned(value, omitted, `${prefix}${key}.`) : value;
    const isEmpty = typeof inner === 'object' && Object.keys(inner ?? {}).length === 0;
    return inner === undefined || isEmpty || omitted.includes(prefix + key) ? [] : [[key, inner]];
  });
  return Object.fromEntries(entries) as Values; // of the same entries
}
