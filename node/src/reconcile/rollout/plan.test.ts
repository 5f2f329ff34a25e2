import { expect, test } from 'vitest';
import { REPLACE_FIRST, TRIAL_RESOURCES } from '../../kubernetes/index.ts';
import { planRollout } from './plan.ts';

const NOW_MS = 1_000_000;

/**
 * A member in words. By default it runs the old template, is ready, and responds.
 * - `new`: has the newest template; `etcd`: runs etcd; `leader`; `lagging`; `first`: released
 * - `unready`: runs without serving; `crashed`: does not run; `restarting`: since a second ago
 * - `silent`: serves, but the reconciler's query fails; `ending`: terminating; `gone`: has no pod
 */
function membersOf(words: string[]) {
  const has = (ordinal: number, ...any: string[]) =>
    any.some((word) => words[ordinal]!.split(' ').includes(word));
  const ordinals = words.map((_, ordinal) => ordinal);
  const impaired = ordinals.filter((i) => has(i, 'unready', 'crashed', 'restarting', 'gone'));
  const view = {
    voters: ordinals,
    learners: [],
    impaired,
    leader: ordinals.find((i) => has(i, 'leader')),
    lagging: ordinals.filter((i) => has(i, 'lagging')),
  };
  const hasQuorum = impaired.length < words.length / 2;
  return ordinals.map((ordinal) => {
    const is = (...any: string[]) => has(ordinal, ...any);
    const isServing = !impaired.includes(ordinal);
    const sinceMs = NOW_MS - (is('restarting') ? 1_000 : 60_000);
    const pod = {
      metadata: {
        labels: { 'controller-revision-hash': is('new') ? 'new' : 'old' },
        annotations: is('first', 'outage')
          ? { [REPLACE_FIRST]: is('first') ? 'follower' : 'outage' }
          : {},
        ...(is('ending') && { deletionTimestamp: new Date(NOW_MS).toISOString() }),
      },
      status: {
        conditions: [
          {
            type: 'Ready',
            status: isServing ? 'True' : 'False',
            lastTransitionTime: new Date(sinceMs).toISOString(),
          },
        ],
        containerStatuses: [
          {
            name: is('etcd') ? 'etcd' : 'binnacle',
            state: is('crashed', 'restarting') ? {} : { running: {} },
          },
        ],
      },
    };
    const report = is('etcd', 'silent', 'crashed', 'restarting', 'gone', 'ending')
      ? 'is unreachable'
      : isServing && hasQuorum
        ? { problem: null, cluster: view }
        : { problem: 'no quorum', cluster: null };
    const claim = { metadata: {}, status: { phase: 'Bound' } };
    return { ordinal, name: `b-${ordinal}`, claim, pod: is('gone') ? undefined : pod, report };
  });
}

function plan(words: string[], more = {}, { strategy = 'open', isEphemeral = false } = {}) {
  const isOpen = strategy === 'open';
  const set = {
    metadata: {
      annotations: {
        [TRIAL_RESOURCES]: '{}',
        ...(isOpen && { 'binnacle.dev/rollout-step': 'new' }),
      },
    },
    spec: {
      updateStrategy: isOpen ? { type: 'OnDelete' } : { rollingUpdate: { partition: 1000 } },
      volumeClaimTemplates: isEphemeral ? [] : [{}],
    },
    status: { currentRevision: 'old', updateRevision: 'new' },
  };
  const step = planRollout({
    kit: { namespace: 'db', name: 'b' },
    set,
    members: membersOf(words),
    spare: { ordinal: 9 },
    change: 'rollout',
    verdict: 'passed',
    proof: { kind: 'passed' },
    nowMs: NOW_MS,
    missingMs: 0,
    ...more,
  } as never); // the plan reads no other field
  if (step.kind === 'set-strategy') return step.strategy;
  return 'slot' in step ? `${step.kind} ${step.slot.ordinal}` : step.kind;
}

const [pending, failed] = [{ verdict: 'pending' }, { verdict: 'failed' }];

test.each([
  ['the highest ordinal is first', ['', '', ''], {}, 'replace 2'],
  ['the next follows an updated member', ['', '', 'new'], {}, 'replace 1'],
  ['an updated member must serve', ['', '', 'new unready'], {}, 'hold'],
  ['a terminating member keeps the step open', ['', '', 'ending'], {}, 'recreate 2'],
  ['an unproven template stops no member', ['', '', ''], pending, 'hold'],
  ['a member that is down needs no proof', ['crashed', '', ''], pending, 'replace 0'],
  ['nor does one that runs without a vote', ['unready', '', ''], pending, 'replace 0'],
  ['but it gets no template that has failed', ['crashed', '', ''], failed, 'hold'],
  ['unless no member serves', ['crashed', 'crashed', 'crashed'], failed, 'replace 0'],
  ['a restart keeps its template until a proof', ['restarting', '', ''], pending, 'hold'],
  ['an unreachable member is no evidence', ['silent', 'silent', ''], {}, 'hold'],
  ['without a quorum, broken pods are replaced', ['', 'new crashed', 'crashed'], {}, 'replace 2'],
  ['the last one that serves is not', ['', 'new crashed', 'new crashed'], {}, 'hold'],
  ['pods that wait are, after a proof', ['unready', 'unready', 'unready'], {}, 'replace 0'],
  ['and not before', ['unready', 'unready', 'unready'], pending, 'hold'],
  ['nor on failed queries alone', ['silent', 'unready', 'new crashed'], {}, 'hold'],
  [
    'a rejected pod gets the new template',
    ['gone', '', ''],
    { ...pending, missingMs: 2e4 },
    'recreate 0',
  ],
  ['no pod is replaced while members move', ['crashed', '', ''], { change: 'relocate' }, 'hold'],
  ['a single member is updated', [''], {}, 'replace 0'],
  ['etcd waits for the takeover', ['etcd', 'etcd', 'etcd'], {}, 'hold'],
  ['also with one member', ['etcd'], {}, 'hold'],
  ['or all of them', ['etcd ending', 'etcd outage', 'etcd outage'], {}, 'replace 1'],
  ['which wait for the proof', ['etcd outage'], pending, 'hold'],
  ['which names the first pod', ['etcd', 'etcd first', 'etcd'], {}, 'replace 1'],
  ['if the others are ready', ['etcd unready', 'etcd first', 'etcd'], {}, 'hold'],
  ['etcd is not stopped while it leads', ['etcd', 'new', 'etcd leader'], {}, 'hold'],
  ['but under a Binnacle leader', ['etcd', 'new leader', 'etcd'], {}, 'replace 2'],
  ['which needs no member that lags', ['etcd lagging', 'new leader', 'etcd'], {}, 'replace 0'],
  [
    'etcd without a quorum keeps running',
    ['new crashed', 'etcd unready', 'etcd unready'],
    {},
    'hold',
  ],
])('%s', (_, members, more, expected) => {
  expect(plan(members, more)).toBe(expected);
});

test('without a quorum, a running pod keeps data that has no volume', () => {
  expect(plan(['unready', 'unready', 'unready'], {}, { isEphemeral: true })).toBe('hold');
});

test('a replacement resumes after a GitOps tool has reset the strategy', () => {
  expect(plan(['', '', 'ending'], {}, { strategy: 'hold' })).toBe('open');
  expect(plan(['', '', 'ending'], pending, { strategy: 'hold' })).toBe('await-trial');
});

test('in every state, a member that serves is stopped only after a proof, while all others do', () => {
  const kinds = ['', 'unready', 'crashed', 'restarting', 'silent', 'ending', 'gone'];
  const states = kinds.flatMap((kind) => [kind, `new ${kind}`]);
  for (const verdict of ['passed', 'pending', 'failed'])
    for (const members of states.flatMap((a) =>
      states.flatMap((b) => states.map((c) => [a, b, c])),
    )) {
      const [kind, ordinal] = plan(members, { verdict }).split(' ');
      if (kind !== 'replace' || !['', 'silent'].includes(members[Number(ordinal)]!)) continue;
      const others = members.toSpliced(Number(ordinal), 1).map((one) => one.replace('new ', ''));
      expect([verdict, ...others], members.join()).toEqual(['passed', '', '']);
    }
});
