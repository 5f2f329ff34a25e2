import { expect, test } from 'vitest';
import { webAddressOf } from './repository.ts';

test.each([
  'https://example.com/team/binnacle',
  'https://example.com/team/binnacle/',
  { url: 'git+https://example.com/team/binnacle.git' },
])('%j is a web address', (repository) => {
  expect(webAddressOf(repository)).toBe('https://example.com/team/binnacle');
});

test.each([
  '',
  {},
  'git@example.com:team/binnacle.git',
  'https://user:token@example.com/binnacle',
  'https://example.com/"$HOME',
])('%j is rejected', (repository) => {
  expect(() => webAddressOf(repository)).toThrow('not an https URL');
});
