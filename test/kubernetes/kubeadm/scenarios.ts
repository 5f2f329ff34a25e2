// The scenarios, in the order in which they run. Those with the same cluster share it.
import type { Cluster, ClusterSpec } from './cluster.ts';
import { eventSteps } from './scenarios/events.ts';
import { lifecycleSteps } from './scenarios/lifecycle.ts';
import { lostNodeSteps } from './scenarios/lost-nodes.ts';
import { operatorSteps } from './scenarios/operators.ts';
import { lostDataSteps, namespaceSteps, resetSteps } from './scenarios/protect.ts';
import { switchSteps } from './scenarios/switch.ts';
import { threeNodeSteps } from './scenarios/three-nodes.ts';

/** By title, in order. */
export type Steps = Readonly<Record<string, () => Promise<void>>>;

export interface Scenario {
  /** For --only. */
  readonly name: string;
  readonly cluster: ClusterSpec;
  /** Runs only with --all, or when --only names it. */
  readonly isExtra?: boolean;
  /** Must work on a new cluster too, and leave the cluster healthy. */
  readonly steps: (cluster: Cluster) => Steps;
}

const ON_ETCD: ClusterSpec = { name: 'on-etcd', store: 'etcd' };
const FOUR_NODES: ClusterSpec = { name: 'four-nodes', store: 'etcd', workers: 3 };
const THREE_NODES: ClusterSpec = { name: 'three', store: 'binnacle', workers: 2 };
const ON_BINNACLE: ClusterSpec = { name: 'on-binnacle', store: 'binnacle' };

export const SCENARIOS: readonly Scenario[] = [
  { name: 'switch', cluster: ON_ETCD, steps: switchSteps },
  { name: 'operators', cluster: ON_ETCD, isExtra: true, steps: operatorSteps },
  { name: 'events', cluster: ON_ETCD, isExtra: true, steps: eventSteps },
  { name: 'three-nodes', cluster: FOUR_NODES, isExtra: true, steps: threeNodeSteps },
  // In this order, the archive must survive a certificate renewal, an upgrade and a restored snapshot.
  { name: 'namespace', cluster: ON_BINNACLE, isExtra: true, steps: namespaceSteps },
  { name: 'lifecycle', cluster: ON_BINNACLE, isExtra: true, steps: lifecycleSteps },
  { name: 'lost-data', cluster: ON_BINNACLE, isExtra: true, steps: lostDataSteps },
  { name: 'reset', cluster: ON_BINNACLE, isExtra: true, steps: resetSteps },
  { name: 'lost-nodes', cluster: THREE_NODES, isExtra: true, steps: lostNodeSteps },
];
