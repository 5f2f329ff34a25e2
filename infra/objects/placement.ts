// Spreads members over zones and nodes. See docs/design/kubernetes.md#placement.
import { MAX_MEMBERS } from '../../node/src/kubernetes/addresses.ts';
import {
  NODE_LABEL,
  SPARE_LABEL,
  SPREAD_EXEMPT_LABEL,
  ZONE_LABEL,
} from '../../node/src/kubernetes/placement-labels.ts';
import { selectorOf } from './names.ts';
import { verbatim } from './pods.ts';
import { withoutEmpty } from '../../node/src/kubernetes/without-empty.ts';
import type { PodSpec, SpreadConstraint } from './manifest.ts';
import type { Kit } from './types.ts';

type Affinity = NonNullable<PodSpec['affinity']>;
type Selector = NonNullable<SpreadConstraint['labelSelector']>;

/** The fewest domains with which the loss of one leaves a majority. */
const MIN_DOMAINS = 3;

export function memberPlacement(kit: Kit): Pick<PodSpec, 'affinity' | 'topologySpreadConstraints'> {
  const { topologySpreadConstraints: own, affinity } = kit.config.placement;
  const constraints = own.length > 0 ? verbatim<SpreadConstraint>(own) : usualConstraints(kit);
  // Autopilot rejects anti-affinity in pods that request less than 500m of CPU. Its nodes all have zones.
  const hasAntiAffinity = own.length === 0 && kit.config.platform !== 'gke-autopilot';
  return {
    ...withoutEmpty({ affinity: hasAntiAffinity ? withAntiAffinity(kit, affinity) : affinity }),
    topologySpreadConstraints: constraints.map((each) => ({
      ...each,
      labelSelector: ignoring(
        each.labelSelector ?? members(kit),
        SPARE_LABEL,
        ...(each.whenUnsatisfiable === 'DoNotSchedule' ? [SPREAD_EXEMPT_LABEL] : []),
      ),
    })),
  };
}

const members = (kit: Kit): Selector => ({ matchLabels: selectorOf(kit, 'member') });

const topologyKeysOf = ({ config }: Kit): string[] => [
  ...new Set([config.placement.topologyKey, ZONE_LABEL, NODE_LABEL]),
];

function usualConstraints(kit: Kit): SpreadConstraint[] {
  const { topologyKey: chosen, whenUnsatisfiable } = kit.config.placement;
  return topologyKeysOf(kit).map((topologyKey) => {
    if (topologyKey !== chosen || whenUnsatisfiable !== 'DoNotSchedule')
      return { maxSkew: 1, topologyKey, whenUnsatisfiable: 'ScheduleAnyway' };
    // With fewer domains than this, each takes one member. The member count would restart the members when it changes.
    const minDomains = topologyKey === NODE_LABEL ? MAX_MEMBERS : MIN_DOMAINS;
    return { maxSkew: 1, topologyKey, whenUnsatisfiable, minDomains };
  });
}

/**
 * The scheduler ignores all soft constraints on a node that lacks the label of one, such as the zone.
 * Anti-affinity has no such rule. It also keeps free capacity from outweighing the zone.
 */
function withAntiAffinity(kit: Kit, affinity: Affinity): Affinity {
  const labelSelector = ignoring(members(kit), SPARE_LABEL);
  const terms = topologyKeysOf(kit).map((topologyKey) => ({
    weight: topologyKey === NODE_LABEL ? 10 : 100,
    podAffinityTerm: { topologyKey, labelSelector },
  }));
  const own = affinity.podAntiAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? [];
  const preferredDuringSchedulingIgnoredDuringExecution = [...own, ...terms];
  return {
    ...affinity,
    podAntiAffinity: {
      ...affinity.podAntiAffinity,
      preferredDuringSchedulingIgnoredDuringExecution,
    },
  };
}

function ignoring(selector: Selector, ...labels: string[]): Selector {
  const added = labels.map((key) => ({ key, operator: 'DoesNotExist' }));
  return { ...selector, matchExpressions: [...(selector.matchExpressions ?? []), ...added] };
}
