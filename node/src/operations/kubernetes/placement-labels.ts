// The labels of nodes and pods that decide where members are scheduled.

export const ZONE_LABEL = 'topology.kubernetes.io/zone';
export const NODE_LABEL = 'kubernetes.io/hostname';

/** On the temporary member, which must not influence where the others are placed. */
export const SPARE_LABEL = 'binnacle.dev/spare';

/** DoNotSchedule constraints do not count pods with this label (reconcile/pinned-members.ts). */
export const SPREAD_EXEMPT_LABEL = 'binnacle.dev/spread-exempt';
