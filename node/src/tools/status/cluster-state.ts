// The one state that every display and exit status reports, as a pure function of what was observed
// and found. docs/reference/doctor.md lists the states.
import type { Finding } from './finding.ts';
import type { Observation } from './observation.ts';
import { hasSteppedDown, isFollowing } from './standby.ts';
import { quorumServes, reportsNoQuorum } from './views.ts';

const TITLES = {
  serving: 'The cluster is serving',
  degraded: 'The cluster is degraded',
  standby: 'The cluster is a standby, and serves no clients until it is promoted',
  'stepped-down': 'The cluster has stepped down, and serves no clients',
  stopped: 'The cluster is stopped',
  waiting: 'The cluster is waiting for an operator',
  'no-quorum': 'The cluster has no quorum',
  rejecting: 'The cluster rejects its clients',
  unknown: 'The state of the cluster is unknown',
} as const;

type ClusterStateCode = keyof typeof TITLES;

export const CLUSTER_STATE_CODES = Object.keys(TITLES) as ClusterStateCode[]; // it has no other keys

export interface ClusterState {
  readonly code: ClusterStateCode;
  /** A sentence, without its period. */
  readonly title: string;
  /** Both are '' for a cluster that is doing its job. */
  readonly cause: string;
  readonly action: string;
  /** The cluster was just seen doing its job, and nothing needs attention. */
  readonly isHealthy: boolean;
}

/** Without a quorum, these members stay as they are until a person acts. */
const WAITING_STATES: readonly unknown[] = [
  'data-lost',
  'stale-disk',
  'missing-entries',
  'history-conflict',
  'not-admitted',
  'diverged',
];

export const NOTHING_SEEN: Observation = {
  nowMs: 0,
  endpoints: [],
  members: [],
  hasQuorum: false,
  alarms: [],
  backup: undefined,
};

const UNCONFIRMED = {
  what: 'no member has confirmed a read',
  advice: 'run `binnacle doctor` again, also on another machine',
};

export const isDoingItsJob = ({ code }: ClusterState): boolean =>
  code === 'serving' || code === 'standby';

/** @param findings the most important first */
export function clusterState(seen: Observation, findings: readonly Finding[]): ClusterState {
  const problems = findings.filter(({ severity }) => severity !== 'note');
  const [code, reason] = classify(seen, problems);
  const isWorking = code === 'serving' || code === 'standby';
  const { what = '', advice = '' } = isWorking ? {} : (reason ?? problems[0] ?? UNCONFIRMED);
  const isHealthy = isWorking && problems.length === 0;
  return { code, title: TITLES[code], cause: what, action: advice, isHealthy };
}

function classify(
  seen: Observation,
  problems: readonly Finding[],
): [ClusterStateCode, reason?: Finding | undefined] {
  const causing = (code: Finding['effect']) => problems.find(({ effect }) => effect === code);
  // Backups that belong to another cluster are urgent, but keep no member from serving.
  const ofMember = ({ state }: Finding) => state !== undefined && state !== 'cluster-replaced';
  const impairment = problems.find((one) => one.effect !== undefined || ofMember(one));
  const stopped = causing('stopped');
  if (stopped !== undefined) return ['stopped', stopped];
  if (hasSteppedDown(seen))
    return ['stepped-down', problems.find(({ state }) => state === 'stepped-down')];
  if (isFollowing(seen)) return [impairment ? 'degraded' : 'standby', impairment];
  const lost = causing('no-quorum');
  if (seen.hasQuorum && lost === undefined)
    return [impairment ? 'degraded' : 'serving', impairment];
  const waiting = causing('waiting') ?? problems.find((one) => WAITING_STATES.includes(one.state));
  if (waiting !== undefined) return ['waiting', waiting];
  if (lost !== undefined || (reportsNoQuorum(seen) && !quorumServes(seen)))
    return ['no-quorum', lost];
  const rejecting = causing('rejecting');
  return [rejecting ? 'rejecting' : 'unknown', rejecting];
}

/** For the JSON output of `doctor`, which is a list of findings. */
export const stateNote = (cluster: ClusterState): Finding & { cluster: ClusterState } => ({
  severity: 'note',
  what: cluster.title,
  advice: cluster.action || 'no action needed',
  cluster,
});
