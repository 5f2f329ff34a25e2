import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { shellWord } from './shell-word.ts';

test('a shell reads each word as it was given', () => {
  const words = ['', 'my café', "it's", '$HOME', '*', '#a', '~', '{a,b}', 'a\\b', '`b`', 'a\nb'];
  const script = `printf '%s|' ${words.map(shellWord).join(' ')}`;
  expect(execFileSync('sh', ['-c', script], { encoding: 'utf8' })).toBe(`${words.join('|')}|`);
});

test('only words that a shell would change are quoted', () => {
  const words = ['m1=http://10.0.0.1:2380', '=ls', 'http://[::1]:2379'];
  expect(words.map(shellWord)).toEqual([words[0], "'=ls'", "'http://[::1]:2379'"]);
});
