// Every command has complete help, and the reference pages generated from it are current.
import { afterEach, describe, expect, test, vi } from 'vitest';
import { commandGroups, referencePages } from '../../node/reference/command-pages.ts';
import { runHelp } from '../../node/src/tools/cli/about.ts';
import { findCommand, type Example } from '../../node/src/tools/terminal/commands.ts';
import { commandHelp, wrap } from '../../node/src/tools/terminal/help.ts';
import { SERVER, serverHelp } from '../../node/src/tools/cli/server-help.ts';
import { FLAG_SPECS } from '../../node/src/store/server-flags/flag-specs.ts';
import { checkRunnable } from './runnable.ts';
import { textOf } from './tree.ts';
import { commandsIn } from './typed-commands.ts';

const all = (await commandGroups()).flatMap(({ program, commands }) =>
  commands.map((command) => ({ title: `${program.name} ${command.name}`, program, command })),
);

const SENTENCE = /^[^a-z\s].*\.$/s;
/** Their defaults look like numbers, but they are not. */
const HEX_FLAGS = ['lease'];

const headingsOf = (help: string): string[] => help.match(/^\S.*(?=:$)/gm) ?? [];

const commandsOf = (examples: readonly Example[] = []) =>
  examples.flatMap((example) => commandsIn(typeof example === 'string' ? example : example.line));

afterEach(() => vi.restoreAllMocks());

describe.each(all)('$title', ({ program, command }) => {
  const help = commandHelp(program, command);

  test('has a one-line summary, and help in the standard order', () => {
    expect(command.summary).toMatch(/^[A-Z].*[^.]$/);
    expect(headingsOf(help).join()).toMatch(/^Usage,Description,Examples,(Flags,)?Global flags/);
  });

  test('has valid examples, one of which runs this command', async () => {
    const lines = commandsOf(command.examples);
    for (const words of lines) await checkRunnable(words);
    const prefix = program.name.split(' ');
    const invoked = lines
      .filter((words) => prefix.every((word, i) => words[i] === word))
      .map((words) => findCommand(program, words.slice(prefix.length)).command?.name);
    expect(invoked).toContain(command.name);
  });

  test('shows the type, default and description of each flag', () => {
    for (const spec of [...(command.flags ?? []), ...program.flags]) {
      const { name, kind, type, fallback, usage, isHidden } = spec;
      if (isHidden === true) continue;
      expect(usage, `--${name}`).toMatch(SENTENCE);
      expect(help).toContain(
        kind === 'bool' ? `--${name} (bool, default ${fallback})` : `--${name} '${fallback}' (`,
      );
      if (/^\d+$/.test(fallback) && !HEX_FLAGS.includes(name))
        expect(type, `--${name}`).toBeDefined();
      if (/^\d+(ms|[smhd])$/.test(fallback)) expect(type, `--${name}`).toBe('duration');
    }
  });
});

test('binnacle help lists every command', async () => {
  const write = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  await runHelp([]);
  const listed = String(write.mock.calls[0]?.[0]).match(/(?<=^ {2})\S.*?(?= {2})/gm);
  const names = all
    .filter(({ title }) => !title.startsWith('npm '))
    .map(({ title }) => title.replace('binnacle ', ''));
  expect(listed).toEqual(expect.arrayContaining([...names, 'help', 'kubectl status']));
});

describe('the server', () => {
  const help = serverHelp();

  test('has help in the standard order', () => {
    expect(headingsOf(help).join()).toMatch(/^Usage,Description,.*Examples,Member/);
  });

  test('has valid examples', async () => {
    for (const words of commandsOf(SERVER.examples)) await checkRunnable(words);
  });

  test('shows the type, default and description of each flag that has an effect', () => {
    for (const { name, kind, fallback, usage, inert } of FLAG_SPECS) {
      if (inert === true) continue;
      expect(usage, `--${name}`).toMatch(SENTENCE);
      expect(help).toContain(`  --${name} '${fallback}' (${kind})\n`);
    }
  });
});

test('wrapped text never starts a line with a flag', () => {
  expect(wrap(`${'x'.repeat(92)} see --other`, 2)).toEqual([
    `  ${'x'.repeat(92)}`,
    '  see --other',
  ]);
});

test('the reference pages are current: npm run generate', async () => {
  for (const [path, text] of Object.entries(await referencePages()))
    expect(textOf(path), path).toBe(text);
});
