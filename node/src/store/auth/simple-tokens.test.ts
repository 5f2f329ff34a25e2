import { expect, test } from 'vitest';
import { FakeClock } from '../../foundation/base/testing/fake-clock.ts';
import { SimpleTokens, indexOfToken } from './simple-tokens.ts';

test('a token stays valid as long as it is used within its TTL', () => {
  const clock = new FakeClock();
  const tokens = new SimpleTokens(clock, 10);
  tokens.assign('used.1', 'alice');
  tokens.assign('unused.2', 'bob');
  for (let i = 0; i < 4; i++) {
    clock.advance(6_000);
    expect(tokens.use('used.1')).toBe('alice');
  }
  expect(tokens.use('unused.2')).toBeUndefined();
  clock.advance(10_000);
  expect(tokens.use('used.1')).toBeUndefined();
});

test('expired tokens are removed when new ones are added, however often others were used', () => {
  const clock = new FakeClock();
  const tokens = new SimpleTokens(clock, 10);
  tokens.assign('first.1', 'alice');
  tokens.assign('second.2', 'bob');
  clock.advance(5_000);
  tokens.use('first.1');
  clock.advance(5_000);
  tokens.assign('third.3', 'carol');
  expect(tokens.size).toBe(2);
  expect(tokens.use('first.1')).toBe('alice');
});

test.each([
  ['abc.17', 18],
  ['abc', undefined],
  ['abc.x', undefined],
  ['a.b.1', undefined],
  ['abc.99999999999999999999', undefined],
])('the entry index of token %s is %s', (token, index) => {
  expect(indexOfToken(token)).toBe(index);
});

test('beyond the limit, the least recently used token expires early', () => {
  const tokens = new SimpleTokens(new FakeClock(), 300, 2);
  for (const name of ['a', 'b', 'c']) tokens.assign(name, name);
  expect(['a', 'b', 'c'].map((token) => tokens.use(token))).toEqual([undefined, 'b', 'c']);
});

test('a user that logs in again and again loses only its own tokens', () => {
  const tokens = new SimpleTokens(new FakeClock(), 300, 10);
  tokens.assign('quiet', 'alice');
  for (let i = 0; i < 100; i++) tokens.assign(`${i}`, 'bob');
  expect(tokens.size).toBe(10);
  expect(['quiet', '90', '91'].map((token) => tokens.use(token))).toEqual([
    'alice',
    undefined,
    'bob',
  ]);
});
