// The state of a rolling update, from a few words for each member.
import {
  HELD_PARTITION,
  REPLACE_FIRST,
  type ClusterView,
  type Pod,
  type StatefulSet,
} from '../../kubernetes/index.ts';
import type { RolloutState } from '../rollout/plan.ts';
import type { Slot } from '../observation/observe.ts';

const NOW_MS = 1_000_000;
const STRANDED = "didn't match Pod's node affinity/selector, had volume node affinity conflict";

/**
 * By default, a member runs the old template, is ready, and responds.
 * - `new`: has the newest template; `etcd`: runs etcd; `leader`; `lagging`
 * - `first`, `outage`: released by the takeover
 * - `unready`: runs without serving; `removed`: the same, and is no voter
 * - `crashed`: does not run; `restarting`: since a second ago; `stranded`: cannot be scheduled
 * - `gone`: has no pod; `blank`: its pod has no status
 * - `silent`: serves, but the reconciler's query fails; `sidecar`: serves in an unready pod
 * - `impaired`: has a broken link; `isolated`: is ready, but reaches no quorum
 * - `ending`: terminating; `leaving`: and still responds; `stuck`: for too long
 */
type Is = (...words: string[]) => boolean;

const NOT_RUNNING = ['crashed', 'restarting', 'stranded', 'blank', 'gone'];
const NOT_SERVING = [...NOT_RUNNING, 'unready', 'removed'];

export interface Circumstances extends Partial<
  Pick<RolloutState, 'verdict' | 'proof' | 'change' | 'missingMs'>
> {
  readonly strategy?: keyof typeof STRATEGIES;
  readonly currentRevision?: string;
  readonly isEphemeral?: boolean;
  /** The ordinals of voters that are not replicas. */
  readonly otherVoters?: readonly number[];
}

const STRATEGIES = {
  open: { type: 'OnDelete' },
  manual: { type: 'OnDelete' },
  hold: { type: 'RollingUpdate', rollingUpdate: { partition: HELD_PARTITION } },
  other: { type: 'RollingUpdate', rollingUpdate: { partition: 0 } },
} as const;

const ago = (ms: number): string => new Date(NOW_MS - ms).toISOString();

function podOf(name: string, is: Is): Pod {
  const metadata = {
    name,
    labels: { 'controller-revision-hash': is('new') ? 'new' : 'old' },
    ...(is('first', 'outage') && {
      annotations: { [REPLACE_FIRST]: is('first') ? 'follower' : 'outage' },
    }),
    ...(is('ending', 'leaving', 'stuck') && { deletionTimestamp: ago(is('stuck') ? 60_000 : 0) }),
  };
  if (is('blank')) return { metadata };
  const scheduled = {
    type: 'PodScheduled',
    lastTransitionTime: ago(0),
    ...(is('stranded')
      ? { status: 'False', reason: 'Unschedulable', message: STRANDED }
      : { status: 'True' }),
  };
  const ready = {
    type: 'Ready',
    status: is(...NOT_SERVING, 'sidecar') ? 'False' : 'True',
    lastTransitionTime: ago(is('restarting') ? 1_000 : 60_000),
  };
  const container = {
    name: is('etcd') ? 'etcd' : 'binnacle',
    state: is(...NOT_RUNNING) ? {} : { running: {} },
  };
  return { metadata, status: { conditions: [scheduled, ready], containerStatuses: [container] } };
}

function reportOf(is: Is, cluster: ClusterView | null): Slot['report'] {
  if (is(...NOT_RUNNING, 'etcd', 'silent', 'ending', 'stuck')) return 'is unreachable';
  return cluster === null || is(...NOT_SERVING, 'isolated')
    ? { problem: 'no quorum', blankClaim: null, cluster: null }
    : { problem: null, blankClaim: null, cluster };
}

function membersOf(members: string[], otherVoters: readonly number[]): Slot[] {
  const tests = members.map(
    (text): Is =>
      (...words) =>
        words.some((word) => text.split(' ').includes(word)),
  );
  const ordinals = (...words: string[]) =>
    tests.flatMap((is, ordinal) => (is(...words) ? ordinal : []));
  const removed = ordinals('removed');
  const view: ClusterView = {
    voters: [...members.keys(), ...otherVoters].filter((one) => !removed.includes(one)),
    learners: [],
    impaired: ordinals(...NOT_RUNNING, 'unready', 'impaired'),
    leader: ordinals('leader')[0],
    lagging: ordinals('lagging'),
    databaseBytes: 0,
  };
  const hasQuorum = ordinals(...NOT_SERVING).length < members.length / 2;
  return tests.map((is, ordinal) => {
    const name = `b-${ordinal}`;
    return {
      ordinal,
      name,
      claim: { metadata: { name: `data-${name}` }, status: { phase: 'Bound' } },
      pod: is('gone') ? undefined : podOf(name, is),
      report: reportOf(is, hasQuorum ? view : null),
    };
  });
}

/** By default, the trial and the proof have passed, and the strategy is open. */
export function rolloutState(words: string[], circumstances: Circumstances = {}): RolloutState {
  const {
    strategy = 'open',
    currentRevision = 'old',
    isEphemeral,
    otherVoters = [],
    ...more
  } = circumstances;
  const set: StatefulSet = {
    metadata: {
      name: 'b',
      annotations: strategy === 'open' ? { 'binnacle.dev/rollout-step': 'new' } : {},
    },
    spec: {
      updateStrategy: STRATEGIES[strategy],
      volumeClaimTemplates: isEphemeral ? [] : [{ metadata: { name: 'data' } }],
    },
    status: { currentRevision, updateRevision: 'new' },
  };
  const members = membersOf(words, otherVoters);
  return {
    kit: { namespace: 'db', name: 'b' },
    set,
    members,
    first: members[0]!,
    spare: { ordinal: 9, name: 'b-9', claim: undefined, pod: undefined, report: 'has no pod' },
    change: 'rollout',
    epoch: undefined,
    awaitsRestore: false,
    verdict: 'passed',
    proof: { kind: 'passed' },
    nowMs: NOW_MS,
    missingMs: 0,
    ...more,
  };
}
