import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { ABOUT } from '../../node/src/tools/cli/about.ts';
import { completionScript } from '../../node/src/tools/cli/completion/scripts.ts';
import { completionTables } from '../../node/src/tools/cli/completion/tables.ts';

const script = completionScript('bash', await completionTables(ABOUT));
const LINES = [
  ['statu', 'status'],
  ['ctl member l', 'list'],
  ['ctl get --pref', '--prefix'],
  ['ctl --endpoints x:1 endpoint he', 'health'],
  ['ctl get -o j', 'json'],
  ['--listen-peer', '--listen-peer-urls'],
  ['util check ', ''],
  ['help docto', 'doctor'],
  ['help ctl member l', 'list'],
  ['completion ', 'bash zsh fish'],
] as const;

test('bash completes commands, flags and their values', () => {
  const calls = LINES.map(([line]) => {
    const words = ['binnacle', ...line.split(' ')].map((word) => `'${word}'`);
    return `COMP_WORDS=(${words.join(' ')}); COMP_CWORD=${words.length - 1}; _binnacle; echo "\${COMPREPLY[*]}"`;
  });
  const printed = execFileSync('bash', { input: [script, ...calls].join('\n'), encoding: 'utf8' });
  expect(printed.split('\n').slice(0, -1)).toEqual(LINES.map(([, wanted]) => wanted));
});
