// Spreads members over zones and nodes. See docs/design/kubernetes.md#placement.
import { MAX_MEMBERS } from '../../node/src/operations/kubernetes/addresses.ts';
import {
  NODE_LABEL,
  SPARE_LABEL,
  SPREAD_EXEMPT_LABEL,
  ZONE_LABEL,
} from '../../node/src/operations/kubernetes/placement-labels.ts';
import { selectorOf } from './names.ts';
import { verbatim } from './pods.ts';
import { withoutEmpty } from '../../node/src/operations/kubernetes/without-empty.ts';
import type { PodSpec, SpreadConstraint } from './manifest.ts';
import type { ClusterSetup } from './types.ts';

type Affinity = NonNullable<PodSpec['affinity']>;
type Selector = NonNullable<SpreadConstraint['labelSelector']>;

/** The fewest domains with which the loss of one leaves a majority. */
const MIN_DOMAINS = 3;

export function memberPlacement(
  setup: ClusterSetup,
): Pick<PodSpec, 'affinity' | 'topologySpreadConstraints'> {
  const { topologySpreadConstraints: own, affinity } = setup.config.placement;
  const constraints = own.length > 0 ? verbatim<SpreadConstraint>(own) : usualConstraints(setup);
  // Autopilot rejects anti-affinity in pods that request less than 500m of CPU. Its nodes all have
  // zones.
  const hasAntiAffinity = own.length === 0 && setup.config.platform !== 'gke-autopilot';
  return {
    ...withoutEmpty({ affinity: hasAntiAffinity ? withAntiAffinity(setup, affinity) : affinity }),
    topologySpreadConstraints: constraints.map((each) => ({
      ...each,
      labelSelector: ignoring(
        each.labelSelector ?? members(setup),
        SPARE_LABEL,
        ...(each.whenUnsatisfiable === 'DoNotSchedule' ? [SPREAD_EXEMPT_LABEL] : []),
      ),
    })),
  };
}

const members = (setup: ClusterSetup): Selector => ({ matchLabels: selectorOf(setup, 'member') });

const topologyKeysOf = ({ config }: ClusterSetup): string[] => [
  ...new Set([config.placement.topologyKey, ZONE_LABEL, NODE_LABEL]),
];

function usualConstraints(setup: ClusterSetup): SpreadConstraint[] {
  const { topologyKey: chosen, whenUnsatisfiable } = setup.config.placement;
  return topologyKeysOf(setup).map((topologyKey) => {
    if (topologyKey !== chosen || whenUnsatisfiable !== 'DoNotSchedule')
      return { maxSkew: 1, topologyKey, whenUnsatisfiable: 'ScheduleAnyway' };
    // With fewer domains than this, each takes one member. The member count would restart the
    // members when it changes.
    const minDomains = topologyKey === NODE_LABEL ? MAX_MEMBERS : MIN_DOMAINS;
    return { maxSkew: 1, topologyKey, whenUnsatisfiable, minDomains };
  });
}

/**
 * The scheduler ignores all soft constraints on a node that lacks the label of one, such as the
 * zone. Anti-affinity has no such rule. It also keeps free capacity from outweighing the zone.
 */
function withAntiAffinity(setup: ClusterSetup, affinity: Affinity): Affinity {
  const labelSelector = ignoring(members(setup), SPARE_LABEL);
  const terms = topologyKeysOf(setup).map((topologyKey) => ({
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
