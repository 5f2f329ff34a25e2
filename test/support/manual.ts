// Reads the code blocks of the manual, and runs them in a terminal as a reader would.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { globSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { repositoryDirectory } from './paths.ts';

/** The time in the pages' examples. */
export const EXAMPLE_TIME = '2026-12-26T06:48:49Z';

const HEADING_OR_BLOCK =
  /^#+ (?<heading>.+)$|^(?<indent> *)```(?<language>\w*)\n(?<text>[^]*?)^\k<indent>```$/gm;
const SHELLS = ['sh', 'bash', 'shell', 'console'];
const PROMPT =
  /Type (?:the cluster \w+ \()?(?<answer>[\w-]+)\)? to \w+: |[Pp]assword of \w+(?: again for confirmation)?: /g;
const TIMEOUT_MS = 600_000;
/** The response to each prompt for a password. */
export const PASSWORD = 'secret';

export interface Block {
  /** `page#anchor`, followed by `/2` for the second block of that language under the heading. */
  readonly id: string;
  readonly heading: string;
  readonly text: string;
  /** The output that a `console` block shows. */
  readonly shown: readonly string[];
}

/**
 * @param path relative to the repository
 * @param wanted `sh` includes the commands of `console` blocks
 */
export function blocksOf(path: string, wanted = 'sh'): Block[] {
  const page = readFileSync(join(repositoryDirectory, path), 'utf8');
  const blocks: Block[] = [];
  let heading = '';
  for (const { groups = {} } of page.matchAll(HEADING_OR_BLOCK)) {
    heading = groups['heading'] ?? heading;
    const { language = '', indent, text: indented = '' } = groups;
    if ((SHELLS.includes(language) ? 'sh' : language) !== wanted) continue;
    const all = indented.replaceAll(new RegExp(`^${indent}`, 'gm'), '');
    const text = language === 'console' ? (all.match(/(?<=^\$ ).*\n/gm) ?? []).join('') : all;
    const anchor = heading
      .toLowerCase()
      .replaceAll(/[^\w -]/g, '')
      .replaceAll(' ', '-');
    const number = blocks.filter((block) => block.heading === heading).length + 1;
    const id = `${basename(path, '.md')}#${anchor}${number > 1 ? `/${number}` : ''}`;
    const shown = language === 'console' ? (all.match(/^(?!\$ ).+/gm) ?? []) : [];
    blocks.push({ id, heading, text, shown });
  }
  return blocks;
}

/** The pages whose shell blocks must all be accounted for in test/manual. */
export const RUN_PAGES = [
  'README.md',
  ...globSync(['docs/getting-started/*.md', 'docs/tasks/migrate-*.md'], {
    cwd: repositoryDirectory,
  }),
  ...[
    'backup-and-restore',
    'object-storage',
    'restore-data',
    'disaster-recovery',
    'clone-a-cluster',
    'certificates',
    'certificate-issuers',
  ].map((name) => `docs/tasks/${name}.md`),
];

/** @throws Error if none of those pages has this block */
export function commandsOf(id: string): string {
  const block = RUN_PAGES.flatMap((path) => blocksOf(path)).find((one) => one.id === id);
  if (block === undefined) throw new Error(`the manual has no shell block ${id}`);
  return block.text;
}

/** Replaces the values that a reader would replace, such as addresses and times. */
export function withValues(commands: string, values: Readonly<Record<string, string>>): string {
  return Object.entries(values).reduce((text, [from, to]) => text.replaceAll(from, to), commands);
}

/** The `script` of BSD and macOS has other flags. */
export function hasTerminal(): boolean {
  return spawnSync('script', ['--version'], { encoding: 'utf8' }).stdout?.includes('util-linux');
}

/**
 * Confirms each prompt, and returns the output.
 * @throws Error with the output if a command fails
 */
export async function runInTerminal(
  commands: string,
  { cwd, env }: { cwd: string; env: NodeJS.ProcessEnv },
): Promise<string> {
  const child = spawn('script', ['-qefc', `set -euo pipefail\n${commands}`, '/dev/null'], {
    cwd,
    env: { ...env, SHELL: '/bin/bash', NO_COLOR: '1' },
    stdio: ['pipe', 'pipe', 'inherit'],
    timeout: TIMEOUT_MS,
  });
  let output = '';
  let responded = 0;
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    output += text.replaceAll('\r', '');
    for (const { groups } of [...output.matchAll(PROMPT)].slice(responded)) {
      child.stdin.write(`${groups?.['answer'] ?? PASSWORD}\n`);
      responded++;
    }
  });
  await once(child, 'close');
  if (child.exitCode !== 0) throw new Error(`${commands}\nfailed:\n${output}`);
  return stripVTControlCharacters(output);
}
