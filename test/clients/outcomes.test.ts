import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { CASES } from './cases.ts';
import {
  classify,
  format,
  parse,
  verdictOf,
  type Outcome,
  worseCells,
  type Table,
} from './outcomes.ts';

test.each([
  [['ok', 'ok'], true, 'ok'],
  [['failed 6000 timeout', 'failed 6000 timeout', 'failed 6000 timeout', 'ok'], true, 'failed'],
  [['failed 3 reset', 'ok'], true, 'failed'],
  [['failed 50 no', 'failed 50 no', 'failed 50 no', 'ok'], true, 'rejected'],
  [['lost', 'ok'], true, 'lost'],
  [['ok'], false, 'lost'],
])('%j, recovered: %s, is %s', (reports, hasRecovered, outcome) => {
  expect(classify(reports, hasRecovered)).toBe(outcome);
});

test('only a client that picks its member at random may fare as with the worst endpoint', () => {
  const etcd = parse(
    ['curl', 'go']
      .map((name) => `cut ${name} ok/ok/ok ok/ok/ok failed/ok/lost ok/ok/ok`)
      .join('\n'),
  );
  const ours: Table = new Map([
    ['cut curl follower write', 'rejected'],
    ['cut curl follower watch', 'ok'],
    ['cut curl all watch', 'lost'],
    ['cut go all watch', 'lost'],
    ['cut go all write', 'failed'],
  ]);
  expect(worseCells(ours, etcd, [])).toEqual([
    'cut curl follower write',
    'cut curl all watch',
    'cut go all write',
  ]);
  expect(() => worseCells(new Map([['new go all write', 'ok']]), etcd, [])).toThrow('--record');
});

test('a client of a member that exits may be rejected, but must not lose anything', () => {
  const etcd = parse('kill curl failed/ok/ok ok/ok/ok ok/ok/ok failed/ok/ok');
  const ours = parse('kill curl rejected/ok/ok rejected/ok/lost ok/ok/ok rejected/failed/ok');
  expect(worseCells(ours, etcd, ['leader'])).toEqual([
    'kill curl bystander write',
    'kill curl leader watch',
    'kill curl all lease',
  ]);
});

test('the recording has every fault, and is written as it is read', () => {
  const text = readFileSync(join(import.meta.dirname, 'etcd.txt'), 'utf8');
  const faults = new Set([...parse(text).keys()].map((cell) => cell.split(' ')[0]));
  expect(faults).toEqual(new Set(CASES.map(({ name }) => name)));
  expect(text).toContain(format(parse(text)));
});

test.each<[Outcome[], string]>([
  [['ok'], 'pass'],
  [['lost'], 'fail'],
  [['rejected', 'ok', 'lost'], 'fail'],
  [['rejected', 'ok'], 'repeat'],
  [['rejected', 'ok', 'rejected'], 'fail'],
  [['rejected', 'ok', 'ok'], 'pass'],
  [['failed', 'ok'], 'pass'],
  [['failed', 'failed'], 'repeat'],
  [['failed', 'failed', 'failed'], 'fail'],
])('runs with %j, where etcd has no error: %s', (outcomes, verdict) => {
  const runs = outcomes.map((outcome) => new Map(outcome === 'ok' ? [] : [['cell', outcome]]));
  expect(verdictOf(runs)).toBe(verdict);
});
