import { expect, test } from 'vitest';
import { planRollout } from './plan.ts';
import { rolloutState, type Circumstances } from '../testing/rollout-states.ts';

/** The next step in words, once the StatefulSet has the strategy for it. */
function plan(members: string[], more: Circumstances = {}): string {
  const steps = (['hold', 'open'] as const).map((strategy) =>
    planRollout(rolloutState(members, { strategy, ...more })),
  );
  const step = steps.findLast(({ kind }) => kind !== 'set-strategy') ?? steps[0]!;
  if (step.kind === 'wait') return step.obstacles[0]?.text ?? `until ${step.until}`;
  if (step.kind === 'set-strategy') return step.strategy;
  if (step.kind === 'replace') return `${step.reason} ${step.slot.ordinal}`;
  if (step.kind === 'roll-back')
    return `roll back ${step.slot.ordinal}${step.isServing ? '' : ', down'}`;
  return 'slot' in step ? `${step.kind} ${step.slot.ordinal}` : step.kind;
}

const pending = { verdict: 'pending' } as const;
const failed = { verdict: 'failed' } as const;
const held = { strategy: 'hold' } as const;
const unchanged = { currentRevision: 'new' } as const;
const proving = { proof: { kind: 'pending', until: 'it has served', cause: '' } } as const;
const blame = (kind: 'suspect' | 'failed'): Circumstances => ({
  proof: { kind, member: 'b-2', cause: 'it exits' },
});

const UNCHECKED = '`kubectl binnacle takeover` has not checked the members of etcd';
const UNHEALTHY = 'b-0 still runs etcd, and is unhealthy';

type Row = [name: string, members: string[], more: Circumstances, step: string];

const UPDATES: Row[] = [
  ['the highest ordinal is first', ['', '', ''], {}, 'update 2'],
  ['the next follows an updated member', ['', '', 'new'], {}, 'update 1'],
  ['the last one ends the rollout', ['new', 'new', 'new'], {}, 'done'],
  ['a single member is updated', [''], {}, 'update 0'],
  ['so is one of two', ['', ''], {}, 'update 1'],
  ['the user replaces pods under OnDelete', ['', '', ''], { strategy: 'manual' }, 'done'],
  ['an updated member must serve', ['', '', 'new unready'], {}, 'b-2: no quorum'],
  ['and its sidecars must be ready', ['', '', 'new sidecar'], {}, 'b-2 is not ready'],
  ['and it must not be terminating', ['', '', 'new leaving'], held, 'b-2 is not ready'],
  [
    'and it must have a sound link',
    ['', 'new impaired', 'new impaired'],
    {},
    'b-1 is stalled, or cannot reach every member',
  ],
  ['a lagging member is left to the reports', ['', 'new lagging', 'new'], {}, 'update 0'],
  ['the next waits for its proof', ['', '', 'new'], proving, 'until it has served'],
  [
    'which names its obstacle',
    ['', '', 'new'],
    { proof: { ...proving.proof, cause: 'denied' } },
    'denied',
  ],
  ['so does the end', ['new', 'new', 'new'], proving, 'until it has served'],
  ['an unproven template stops no member', ['', '', ''], pending, 'await-trial'],
  ['an unreachable member is no evidence', ['silent', 'silent', ''], {}, 'b-0 is unreachable'],
  [
    'a temporary member leaves first',
    ['', '', ''],
    { otherVoters: [9] },
    'until the surplus members have left',
  ],
  [
    'so does one that was scaled away',
    ['', '', ''],
    { otherVoters: [3] },
    'until the surplus members have left',
  ],
  [
    'no pod is replaced while members move',
    ['crashed', '', ''],
    { change: 'relocate' },
    'until their volumes are replaced',
  ],
];

const REPLACEMENTS: Row[] = [
  ['a terminating member keeps the step open', ['', '', 'ending'], {}, 'recreate 2'],
  ['so does a missing pod', ['', '', 'gone'], pending, 'recreate 2'],
  ['a pod that is down is deleted once', ['', '', 'crashed ending'], {}, 'recreate 2'],
  ['a pod on a lost node is awaited', ['', '', 'stuck'], {}, 'its pod is still terminating'],
  ['a step resumes after GitOps has reset the strategy', ['', '', 'ending'], held, 'open'],
  ['but not before the trial', ['', '', 'ending'], { ...held, ...pending }, 'await-trial'],
  [
    'a pod that was deleted by hand keeps its template',
    ['', '', 'gone'],
    { ...held, ...pending },
    'await-trial',
  ],
  [
    'unless admission rejects it',
    ['', '', 'gone'],
    { ...held, ...pending, missingMs: 10_000 },
    'open',
  ],
  ['only the missing pod is recreated', ['', '', 'gone'], { missingMs: 10_000 }, 'recreate 2'],
  ['a pod that has returned is not', ['', '', ''], { missingMs: 10_000 }, 'update 2'],
  [
    'a deleted pod does not wait for the proof',
    ['', 'ending', 'new'],
    { ...held, ...proving },
    'open',
  ],
  ['the last pod needs no trial', ['gone', 'new', 'new'], { ...held, ...pending }, 'open'],
  ['a stranded pod keeps the new template', ['new', 'new', 'new stranded'], {}, 'recreate 2'],
  [
    'without a new template, no pod is due',
    ['new', 'new', 'gone'],
    { ...held, ...unchanged, missingMs: 10_000 },
    'done',
  ],
  [
    'and an outdated one needs no open step',
    ['new', 'new', ''],
    { ...held, ...unchanged },
    'update 2',
  ],
];

const REPAIRS: Row[] = [
  ['a member that is down needs no proof', ['crashed', '', ''], pending, 'down 0'],
  ['nor does one that runs without a vote', ['unready', '', ''], pending, 'down 0'],
  ['nor one that was removed', ['removed', '', ''], pending, 'down 0'],
  ['nor a pod without any status', ['blank', '', ''], pending, 'down 0'],
  ['but it gets no template that has failed', ['crashed', '', ''], failed, 'await-trial'],
  ['unless no member serves', ['crashed', 'crashed', 'crashed'], failed, 'down 0'],
  ['even if the first has no pod', ['gone', 'crashed', 'crashed'], failed, 'down 1'],
  ['a restart keeps its template until a proof', ['restarting', '', ''], pending, 'await-trial'],
  ['and then does not wait for other members', ['restarting', '', ''], proving, 'down 0'],
  ['without a quorum, broken pods are replaced', ['', 'new crashed', 'crashed'], {}, 'down 2'],
  ['the last one that serves is not', ['', 'new crashed', 'new crashed'], {}, 'b-1 is unreachable'],
  ['pods that wait are, after a proof', ['unready', 'unready', 'unready'], {}, 'down 0'],
  ['also next to one that reports no quorum', ['', 'unready', 'new crashed'], {}, 'down 1'],
  ['and not before', ['unready', 'unready', 'unready'], pending, 'await-trial'],
  ['nor on failed queries alone', ['silent', 'unready', 'new crashed'], {}, 'b-0 is unreachable'],
  [
    'nor while a majority is ready',
    ['new isolated', 'new isolated', 'unready'],
    {},
    'b-0: no quorum',
  ],
  [
    'nor if their data has no volume',
    ['unready', 'unready', 'unready'],
    { isEphemeral: true },
    'b-0: no quorum',
  ],
];

const ROLLBACKS: Row[] = [
  ['only the suspect returns', ['', 'new', 'new'], blame('suspect'), 'roll back 2'],
  ['and then the others stay', ['', 'new', ''], blame('suspect'), 'done'],
  ['after a failure, all return', ['', 'new', ''], blame('failed'), 'roll back 1'],
  [
    'a member that is down returns first',
    ['', 'new crashed', 'new'],
    blame('failed'),
    'roll back 1, down',
  ],
  [
    'one that serves waits for the others',
    ['crashed', '', 'new'],
    blame('failed'),
    'b-0 is unreachable',
  ],
  ['but not for itself', ['', '', 'new silent'], blame('failed'), 'roll back 2'],
  ['a pod is deleted once', ['', '', 'new ending'], blame('failed'), 'done'],
];

const TAKEOVERS: Row[] = [
  ['etcd waits for the takeover', ['etcd', 'etcd', 'etcd'], {}, UNCHECKED],
  ['also with one member', ['etcd'], {}, UNCHECKED],
  ['which names the first pod', ['etcd', 'etcd first', 'etcd'], {}, 'update 1'],
  ['if the others are ready', ['etcd unready', 'etcd first', 'etcd'], {}, UNHEALTHY],
  ['or all of them', ['etcd ending outage', 'etcd outage', 'etcd outage'], {}, 'outage 1'],
  ['which wait for the trial', ['etcd outage'], pending, 'await-trial'],
  [
    'etcd is not stopped while it leads',
    ['etcd', 'new', 'etcd leader'],
    {},
    'b-2 leads with etcd, until `kubectl binnacle takeover` runs',
  ],
  ['but under a Binnacle leader', ['etcd', 'new leader', 'etcd'], {}, 'update 2'],
  ['which needs no member that lags', ['etcd lagging', 'new leader', 'etcd'], {}, 'update 0'],
  ['or that it cannot reach', ['etcd impaired', 'new leader', 'etcd'], {}, 'update 0'],
  [
    'etcd without a quorum keeps running',
    ['new crashed', 'etcd unready', 'etcd unready'],
    {},
    'b-0 is unreachable',
  ],
];

test.each([...UPDATES, ...REPLACEMENTS, ...REPAIRS, ...ROLLBACKS, ...TAKEOVERS])(
  '%s',
  (_, members, more, expected) => {
    expect(plan(members, more)).toBe(expected);
  },
);

test.each<Row>([
  ['a member is replaced', ['', '', ''], {}, 'open'],
  ['an updated member does not serve', ['', '', 'new unready'], {}, 'hold'],
  ['the proof of one of three is pending', ['', '', 'new'], proving, 'hold'],
  ['the proof of the only member is pending', ['new crashed'], proving, 'open'],
  ['it has passed', ['new'], {}, 'hold'],
  ['it has failed, and the member still runs', ['new'], blame('failed'), 'open'],
  ['its pod terminates', ['new ending'], blame('failed'), 'hold'],
  ['it does not run', ['new crashed'], blame('failed'), 'hold'],
])('the strategy while %s', (_, members, more, strategy) => {
  const step = planRollout(rolloutState(members, { ...more, strategy: 'other' }));
  expect(step).toEqual({ kind: 'set-strategy', strategy });
});

test('in every state, a member that serves is stopped only after a proof, while all others do', () => {
  const kinds = ['', 'unready', 'crashed', 'restarting', 'silent', 'ending', 'gone'];
  const states = kinds.flatMap((kind) => [kind, `new ${kind}`]);
  for (const verdict of ['passed', 'pending', 'failed'] as const)
    for (const members of states.flatMap((a) =>
      states.flatMap((b) => states.map((c) => [a, b, c])),
    )) {
      const step = planRollout(rolloutState(members, { verdict }));
      if (step.kind !== 'replace' || !['', 'silent'].includes(members[step.slot.ordinal]!))
        continue;
      const others = members.toSpliced(step.slot.ordinal, 1).map((one) => one.replace('new ', ''));
      expect([verdict, ...others], members.join()).toEqual(['passed', '', '']);
    }
});
