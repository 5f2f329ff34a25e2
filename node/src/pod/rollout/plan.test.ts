// The next step of a rollout, as the leader decides it from what it sees.
import { expect, test } from 'vitest';
import type { Strategy } from '../../kubernetes/index.ts';
import { planRollout, type Rollout, type RolloutPod } from './plan.ts';

/**
 * `up`; without a vote for a minute (`down`) or just now (`starting`); `old`: of another template.
 */
function podOf(text: string, ordinal: number): RolloutPod {
  const has = (word: string): boolean => text.split(' ').includes(word);
  const pod = {
    isOutdated: has('old'),
    isTerminating: has('ending'),
    isStuck: has('stuck'),
    isStranded: has('stranded'),
    isReady: has('up') && !has('unready'),
  };
  return {
    ordinal,
    downMs: has('up') ? undefined : has('starting') ? 500 : 60_000,
    pod: has('gone') ? undefined : pod,
  };
}

const plan = (pods: string, strategy: Strategy = 'hold', more: Partial<Rollout> = {}) =>
  planRollout({
    pods: pods.split(', ').map(podOf),
    strategy,
    hasNewTemplate: true,
    userPartition: 0,
    change: 'rollout',
    ...more,
  });

test.each<[string, Strategy, Strategy]>([
  ['up old, up old, up old', 'hold', 2],
  ['up old, up old, up old ending', 2, 2],
  ['up old, up old, starting gone', 2, 2],
  ['up old, up old, starting', 2, 'hold'],
  ['up old, up old, up unready', 'hold', 'hold'],
  ['up old, up old, up', 'hold', 1],
  ['up old, starting old ending, up', 1, 1],
  ['up old, up, up', 'hold', 0],
  ['up, up, up', 0, 'hold'],
])('one pod at a time: %s under %s → %s', (pods, before, after) => {
  expect(plan(pods, before)).toEqual({ strategy: after, replace: [], isBlocked: false });
});

test('a member that is down is replaced first, and the others wait for its vote', () => {
  const blocked = { strategy: 'replace', isBlocked: true };
  expect(plan('down old, up old, up old')).toEqual({ ...blocked, replace: [0] });
  expect(plan('down gone, up old, up old', 'replace')).toEqual({ ...blocked, replace: [] });
  expect(plan('down, up old, up old', 'replace').strategy).toBe('hold');
  expect(plan('down old stuck, up old, up old')).toMatchObject({ strategy: 'hold', replace: [] });
});

test('a member that goes down closes a step that has not begun, and restarts on its own template', () => {
  expect(plan('starting old, up old, up old', 2)).toMatchObject({ strategy: 'hold', replace: [] });
  expect(plan('starting gone, up old, up').strategy).toBe('hold');
});

test.each(['up old ending', 'starting gone', 'starting old'])(
  'a step resumes when the partition was reset under a pod that is %s',
  (pod) => expect(plan(`up old, ${pod}, up`).strategy).toBe(1),
);

test('a stranded pod would be recreated from the new template', () => {
  expect(plan('up old, down stranded, up').strategy).toBe(1);
});

test('no pod is replaced while members move to other nodes', () => {
  const held = { strategy: 'hold', replace: [] };
  expect(plan('up old, up old, down old', 2, { change: 'relocate' })).toMatchObject(held);
});

test('the correction of a broken template replaces the broken pod', () => {
  expect(plan('up old, up old, down old')).toMatchObject({ strategy: 2, replace: [2] });
});

test("a rollout waits for members that are leaving, and stops at the user's partition", () => {
  expect(plan('up old, up old, up old', 'hold', { change: 'scale' }).strategy).toBe('hold');
  expect(plan('up old, up old, up', 'hold', { userPartition: 2 }).strategy).toBe('hold');
  expect(plan('down old, up old, up', 'hold', { userPartition: 2 }).replace).toEqual([]);
});

test('in every state, a voting member is exposed to the controller only alone, and only while all vote', () => {
  const states = [
    'up',
    'up unready',
    'up ending',
    'starting',
    'starting ending',
    'down',
    'down stuck',
  ]
    .flatMap((state) => [state, `${state} old`])
    .concat('starting gone', 'down gone');
  const all = states.flatMap((a) => states.flatMap((b) => states.map((c) => [a, b, c])));
  const unsafe = all.flatMap((texts) =>
    (['hold', 'replace', 0, 1, 2] as const).flatMap((before) => {
      const { strategy, replace } = plan(texts.join(', '), before);
      const votes = (text: string): boolean => text.startsWith('up') && !text.includes('ending');
      const open = typeof strategy === 'number' ? texts.slice(strategy) : [];
      const exposed = open.filter((text) => votes(text) && text.includes('old')).length;
      const isSafe = exposed === 0 || (exposed === 1 && texts.every(votes));
      return isSafe && !replace.some((ordinal) => votes(texts[ordinal]!)) ? [] : [[texts, before]];
    }),
  );
  expect(unsafe).toEqual([]);
});
