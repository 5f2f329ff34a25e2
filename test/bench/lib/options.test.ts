import { expect, test } from 'vitest';
import { chosen, parseOptions } from './options.ts';
import type { Workload } from './workload.ts';

const workload = (name: string, over: Partial<Workload> = {}): Workload => ({
  name,
  group: name.split('-')[0] ?? '',
  members: 1,
  tls: false,
  clients: 100,
  short: false,
  run: () => Promise.resolve({ operations: 1, seconds: 1 }),
  ...over,
});

const all = [
  workload('put-256b-1m', { short: true }),
  workload('put-256b-3m', { members: 3, tls: true }),
  workload('put-4kib-1m', { clients: 1 }),
  workload('range-1m'),
];

const namesFor = (...args: string[]): string[] =>
  chosen(all, parseOptions(args)).map(({ name }) => name);

test('all are chosen, in three rounds, unless options say otherwise', () => {
  expect(namesFor()).toHaveLength(all.length);
  expect(parseOptions([]).rounds).toBe(3);
  expect(parseOptions(['--only=put', '--rounds=2']).rounds).toBe(2);
});

test('workloads are chosen by the beginning of the name, by group, members, TLS and clients', () => {
  expect(namesFor('--only', 'put-256b')).toEqual(['put-256b-1m', 'put-256b-3m']);
  expect(namesFor('--only', 'put-4kib,range')).toEqual(['put-4kib-1m', 'range-1m']);
  expect(namesFor('--members', '3')).toEqual(['put-256b-3m']);
  expect(namesFor('--tls', 'off', '--clients', '1,1000')).toEqual(['put-4kib-1m']);
  expect(namesFor('--short')).toEqual(['put-256b-1m']);
});

test('only a run without a selection is published, and has a time limit', () => {
  expect(parseOptions(['--rounds', '5'])).toMatchObject({ isSelection: false, minutes: 120 });
  for (const args of [
    ['--short'],
    ['--failures'],
    ['--only', 'put'],
    ['--members', '1'],
    ['--tls', 'on'],
  ]) {
    expect(parseOptions(args)).toMatchObject({ isSelection: true, minutes: Infinity });
  }
});

test.each([
  [['--fast'], /Unknown option '--fast'/],
  [['put'], /Unexpected argument 'put'/],
  [['--rounds'], /--rounds.* missing/],
  [['--only', '--short'], /'--only' argument is ambiguous/],
  [['--rounds', '0'], /--rounds must be over 0/],
  [['--rounds', '1.5'], /--rounds must be a whole number/],
  [['--members', '5'], /--members takes 1,3, not 5/],
  [['--clients', '7'], /--clients takes 1,100,1000, not 7/],
  [['--tls', 'yes'], /--tls takes off,on, not yes/],
  [['--short=1'], /'--short' does not take an argument/],
  [['--resume', '--members', '1'], /--resume accepts no selection except --only/],
  [['--resume', '--restart'], /cannot be combined/],
  [['--failures', '--short'], /cannot be combined/],
  [['--short', '--rounds=2'], /--short chooses its own rounds/],
  [['--against=HEAD'], /--against requires --short/],
])('%j is an error that names the options', (args, message) => {
  expect(() => parseOptions(args)).toThrow(message);
  expect(() => parseOptions(args)).toThrow(/--rounds N .*--list/s);
});

test('a choice of nothing is an error', () => {
  expect(() => namesFor('--only', 'watch')).toThrow(/--only watch: there is no such workload/);
  expect(() => namesFor('--only', 'range', '--members', '3')).toThrow(/no workload is left/);
});

test('--only limits a resumed run, which is still published', () => {
  expect(parseOptions(['--resume', '--only', '3gb'])).toMatchObject({
    isSelection: false,
    shouldResume: true,
    only: ['3gb'],
  });
});
