import { expect, test } from 'vitest';
import { isWholeCluster, outdatedDisks } from './outdated-disks.ts';

/** Each disk is written as `ID@REVISION`. */
test.each([
  ['the raised revision wins', 'a@5 a@5 b@1005', {}, 'a@5 a@5'],
  ['the record agrees', 'a@5 b@1005 b@1005', { recorded: 'b' }, 'a@5'],
  ['the record and the revisions disagree', 'a@5 a@5 b@1005', { recorded: 'a' }, ''],
  ['a restore kept the revision', 'a@9 b@5 b@5', { replaced: ['a'] }, 'a@9'],
  ['so did one of a minority', 'a@9 a@9 b@5', { recorded: 'b', replaced: ['a'] }, 'a@9 a@9'],
  ['the record predates a restore', 'a@5 b@1005', { recorded: 'a', replaced: ['a'] }, 'a@5'],
  ['all disks were replaced', 'a@5 b@1005', { recorded: 'c', replaced: ['a', 'b'] }, 'a@5'],
  ['a restore was interrupted', 'a@5 a@5 b@1005', { replaced: ['a'], staged: ['b'] }, ''],
  ['another restore was abandoned', 'a@5 b@1005', { staged: ['c'] }, 'a@5'],
])('%s', (_, given, known, expected) => {
  const disks = given.split(' ').map((text) => {
    const [id, revision] = text.split('@');
    return { text, clusterId: BigInt(`0x${id}`), revision: Number(revision) };
  });
  const lineage = { recorded: undefined, replaced: [], staged: [], ...known };
  const outdated = outdatedDisks(disks, lineage).map(({ text }) => text);
  expect(outdated.join(' ')).toBe(expected);
});

const voter = (id: bigint) => ({ id, isLearner: false });
const alone = { memberId: 1n, members: [voter(1n)] };

test.each([
  ['a single member', [alone], true],
  ['a missing learner', [{ ...alone, members: [voter(1n), { id: 2n, isLearner: true }] }], true],
  ['a missing voter', [{ ...alone, members: [voter(1n), voter(2n)] }], false],
  ['a voter that one disk knows', [alone, { memberId: 2n, members: [voter(3n)] }], false],
  ['a change that is only in the log', [{ ...alone, hasLaterMembers: true }], false],
  ['a disk without a database', [{ ...alone, members: [] }], false],
  ['no disk', [], false],
])('disks are a whole cluster, or not: %s', (_, disks, expected) => {
  expect(isWholeCluster(disks)).toBe(expected);
});
