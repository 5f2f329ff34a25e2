// Runs the command blocks of the backup and recovery pages in a terminal, as a reader would.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { repositoryDirectory } from './paths.ts';

export const MANUAL_PAGES = ['backup-and-restore.md', 'object-storage.md', 'disaster-recovery.md'];
/** The time in the pages' examples. */
export const EXAMPLE_TIME = '2026-12-26T06:48:49Z';

const HEADING_OR_BLOCK = /^#+ (?<heading>.+)$|^```(?<language>\w*)\n(?<text>[^]*?)^```$/gm;
const PROMPT = /Type (?:the cluster \w+ \()?(?<answer>[\w-]+)\)? to \w+: /g;
const TIMEOUT_MS = 600_000;

export interface Block {
  readonly heading: string;
  readonly commands: string;
  readonly needsKubernetes: boolean;
}

export const textOf = (page: string): string =>
  readFileSync(join(repositoryDirectory, 'docs/tasks', page), 'utf8');

export function manualBlocks(pages: readonly string[] = MANUAL_PAGES): Block[] {
  const blocks: Block[] = [];
  let heading = '';
  for (const page of pages) {
    for (const { groups = {} } of textOf(page).matchAll(HEADING_OR_BLOCK)) {
      heading = groups['heading'] ?? heading;
      const { language, text = '' } = groups;
      if (language !== 'sh' && language !== 'console') continue;
      const commands = language === 'sh' ? text : (text.match(/(?<=^\$ ).*/gm) ?? []).join('\n');
      blocks.push({
        heading,
        commands,
        needsKubernetes: /\b(kubectl|helm|pulumi) /.test(commands),
      });
    }
  }
  return blocks;
}

/** Replaces the values that a reader would replace, such as addresses and times. */
export function withValues(commands: string, values: Readonly<Record<string, string>>): string {
  return Object.entries(values).reduce((text, [from, to]) => text.replaceAll(from, to), commands);
}

/** The `script` of BSD and macOS has other flags. */
export function hasTerminal(): boolean {
  return spawnSync('script', ['--version'], { encoding: 'utf8' }).stdout?.includes('util-linux');
}

/** Confirms each prompt, and returns the output. @throws Error with the output if a command fails */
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
      child.stdin.write(`${groups?.['answer']}\n`);
      responded++;
    }
  });
  await once(child, 'close');
  if (child.exitCode !== 0) throw new Error(`${commands}\nfailed:\n${output}`);
  return stripVTControlCharacters(output);
}
