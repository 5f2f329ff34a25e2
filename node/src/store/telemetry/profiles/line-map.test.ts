import { expect, test } from 'vitest';
import { sourceLineOf, type LineMap } from './line-map.ts';

const lineMap: LineMap = {
  'program.mjs': [
    [10, 19, 'node/src/store/raft/raft.ts', '0:3 4:20'],
    [21, 30, 'node/src/store/raft/step.ts', '0:1'],
  ],
};

test.each([
  [10, 'node/src/store/raft/raft.ts', 3],
  [13, 'node/src/store/raft/raft.ts', 6],
  [14, 'node/src/store/raft/raft.ts', 20],
  [19, 'node/src/store/raft/raft.ts', 25],
  [20, '/lib/program.mjs', 20],
  [22, 'node/src/store/raft/step.ts', 2],
])('line %i of a bundle is %s:%i', (ran, file, line) => {
  expect(sourceLineOf('file:///lib/program.mjs', ran, lineMap)).toEqual({ file, line });
});

test('unbundled source locations are unchanged', () => {
  expect(sourceLineOf('file:///a/b.ts', 7)).toEqual({ file: '/a/b.ts', line: 7 });
  expect(sourceLineOf('node:fs', 7)).toEqual({ file: 'node:fs', line: 7 });
});
