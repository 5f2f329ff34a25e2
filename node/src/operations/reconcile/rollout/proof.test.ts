import { expect, test } from 'vitest';
import type { Pod } from '../../kubernetes/index.ts';
import { rolloutState, type Circumstances } from '../testing/rollout-states.ts';
import { canReturn, isUpdated, judge, type Judgement } from './proof.ts';
import { FAILED, type ProofRecord } from './record.ts';

interface Case extends Circumstances {
  /** For how long everything has been as it is. The default is longer than every limit. */
  readonly seconds?: number;
  /** By default, the rollout has stopped every member. */
  readonly record?: Partial<ProofRecord>;
  readonly hasFailed?: boolean;
  /** Admission rejects the StatefulSet's pods. */
  readonly isRejected?: boolean;
}

/**
 * A member has the words of `rolloutState`, and these: `unchecked`: no caller was tried; `denies`
 * and `full`: it rejects the caller `shop`; `denies-job`; `restarted`; `unscheduled`.
 */
function judged(words: string[], given: Case): Judgement {
  const { seconds = 3_600, record, hasFailed, isRejected, ...circumstances } = given;
  const state = rolloutState(words, circumstances);
  const has = (ordinal: number, word: string) => words[ordinal]!.split(' ').includes(word);
  const placed = (pod: Pod, ordinal: number): Pod => ({
    ...pod,
    spec: has(ordinal, 'unscheduled') ? {} : { nodeName: 'node' },
    status: {
      ...pod.status,
      initContainerStatuses: [{ name: 'init', restartCount: Number(has(ordinal, 'restarted')) }],
    },
  });
  const rejectionsOf = (ordinal: number) =>
    ['denies-job', 'denies', 'full']
      .filter((word) => has(ordinal, word))
      .map((word) => ({
        caller: word === 'denies-job' ? 'job' : 'shop',
        message: word,
        isNoSpace: word === 'full',
      }));
  const stopped = state.members.map(({ name }) => name);
  const proof = { revision: 'new', unserved: [], broken: [], stopped, ...record };
  const annotations = {
    ...state.set.metadata.annotations,
    'binnacle.dev/rollout-proof': JSON.stringify(proof),
    ...(hasFailed && { [FAILED]: JSON.stringify({ revision: 'new', member: 'b-2', cause: '' }) }),
  };
  const checked = state.members.filter(({ ordinal }) => !has(ordinal, 'unchecked'));
  return judge({
    ...state,
    set: { ...state.set, metadata: { name: 'b', uid: 'set', annotations } },
    members: state.members.map((slot) => ({
      ...slot,
      pod: slot.pod && placed(slot.pod, slot.ordinal),
    })),
    rejections: new Map(checked.map(({ name, ordinal }) => [name, rejectionsOf(ordinal)])),
    events: isRejected ? [{ involvedObject: { uid: 'set' }, reason: 'FailedCreate' }] : [],
    proofMs: 10_000,
    startTimeoutMs: 90_000,
    databaseBytes: 0,
    kubectl: 'kubectl',
    durationMs: () => seconds * 1000,
  });
}

function outcomeOf({ proof, records }: Judgement): string {
  if (proof.kind === 'passed') return 'passed';
  if (proof.kind !== 'pending') return `${proof.kind} ${proof.member}`;
  const { broken = [], unserved = [] } = records.proof ?? {};
  const notes = [...broken.map((one) => `broken ${one}`), ...unserved.map((one) => `no ${one}`)];
  return [proof.until.replace(' has proven the new template', ' pending'), ...notes].join(', ');
}

type Row = readonly [members: string, Case, outcome: string];

const NOT_JUDGED: Row[] = [
  [',,new crashed', { currentRevision: 'new' }, 'passed'],
  [',,new crashed', { change: 'relocate' }, 'passed'],
  [',,new crashed', { strategy: 'manual' }, 'passed'],
  ['etcd,,new crashed', {}, 'passed'],
  [',,new crashed', { record: { isTakeover: true } }, 'passed'],
  [',,', { hasFailed: true }, 'failed b-2'],
  ['crashed,,', {}, 'passed'],
  [',,new crashed ending', {}, 'passed'],
];

const STARTS: Row[] = [
  [',,new', {}, 'passed'],
  [',,new', { seconds: 1 }, 'b-2 pending'],
  [',,new unchecked', {}, 'b-2 pending'],
  [',,new crashed', {}, 'suspect b-2'],
  // After one proof, only a member in doubt holds up the rollout.
  [',new crashed,new', { seconds: 20 }, 'passed'],
  [',new crashed restarted,new', { seconds: 20 }, 'b-1 pending'],
  [',new unchecked,new', {}, 'b-1 pending'],
  [',new crashed,new', { record: { broken: ['b-1'] } }, 'b-1 pending, broken b-1'],
  [',,gone', { isRejected: true }, 'suspect b-2'],
  [',,gone', {}, 'passed'],
  [',,gone', { isRejected: true, seconds: 20 }, 'passed'],
  [',,gone', { isRejected: true, strategy: 'hold' }, 'passed'],
  // A member that was down anyway is a suspect only once all others have had their chance.
  [',,new crashed', { record: { stopped: [] } }, 'suspect b-2'],
  ['crashed,,new crashed', { record: { stopped: [] } }, 'b-2 pending'],
  ['gone,,new crashed', { record: { stopped: [] } }, 'b-2 pending'],
  ['crashed,,new crashed', {}, 'suspect b-2'],
];

const CALLERS: Row[] = [
  [',,new denies', {}, 'suspect b-2'],
  [',,new denies', { seconds: 12 }, 'b-2 pending'],
  [',,new denies', { record: { broken: ['b-2'] } }, 'suspect b-2'],
  ['denies,denies,new denies', {}, 'passed'],
  ['denies,denies,new denies', { seconds: 12 }, 'b-2 pending'],
  ['denies-job,denies-job,new denies', {}, 'suspect b-2'],
  ['full,full,new full', {}, 'b-2 pending'],
  ['unchecked,unchecked,new denies', {}, 'b-2 pending'],
  ['new denies', {}, 'suspect b-0'],
  ['new denies', { record: { unserved: ['shop'] } }, 'passed'],
  [',,new denies', { record: { unserved: ['shop'] } }, 'suspect b-2'],
];

const SUSPECT = { member: 'b-2', cause: 'it failed' };
const returned = { record: { suspect: SUSPECT } };
const denied = { record: { suspect: { ...SUSPECT, caller: 'shop' } } };
const AGAIN = 'b-2 is judged again';

const SUSPECTS: Row[] = [
  [',,', returned, 'failed b-2'],
  [',,', { record: { suspect: SUSPECT, stopped: [] } }, AGAIN],
  [',', returned, AGAIN],
  [',,new', returned, 'suspect b-2'],
  [',,leaving', returned, 'suspect b-2'],
  [',,stuck', returned, AGAIN],
  [',,unchecked', returned, 'suspect b-2'],
  [',,crashed', { ...returned, seconds: 20 }, 'suspect b-2'],
  [',,unready', { ...returned, seconds: 20 }, 'suspect b-2'],
  [',,crashed', returned, `${AGAIN}, broken b-2`],
  [',,crashed unscheduled', { ...returned, seconds: 20 }, `${AGAIN}, broken b-2`],
  [',,gone', returned, 'suspect b-2'],
  [',,gone', { ...returned, isRejected: true, strategy: 'hold' }, `${AGAIN}, broken b-2`],
  [',,denies', denied, `${AGAIN}, no shop`],
  [',,denies', { ...denied, seconds: 12 }, 'suspect b-2'],
  [',,denies-job', denied, 'failed b-2'],
];

test.each([...NOT_JUDGED, ...STARTS, ...CALLERS, ...SUSPECTS])(
  'the members [%s] with %j: %s',
  (members, given, outcome) => {
    expect(outcomeOf(judged(members.split(','), given))).toBe(outcome);
  },
);

test.each<Case>([{ currentRevision: 'new' }, { change: 'relocate' }])(
  'the records are dropped with %j',
  (given) => expect(judged(['', '', 'new'], given).records).toEqual({}),
);

test.each<[Circumstances, boolean]>([
  [{}, true],
  [{ currentRevision: 'new' }, false],
  [{ change: 'relocate' }, false],
])('with %j, there is a template to return to: %s', (circumstances, expected) => {
  expect(canReturn(rolloutState([''], circumstances))).toBe(expected);
});

test('a member without a pod is not updated', () => {
  const state = rolloutState(['new gone']);
  expect(isUpdated(state.first, state)).toBe(false);
});

test.each<[string, Case, unknown]>([
  ['new crashed', { seconds: 20 }, 'the member has not started'],
  ['new unchecked', {}, ''],
  ['gone', { isRejected: true }, expect.stringMatching(/^FailedCreate: /)],
])('the cause for a member that is %s', (words, given, cause) => {
  expect(judged(['', '', words], given).proof).toMatchObject({ cause });
});
