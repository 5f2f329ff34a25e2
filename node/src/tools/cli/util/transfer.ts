// The pod's side of `kubectl binnacle salvage`. The image has no tar, which `kubectl cp` needs.
import { createReadStream } from 'node:fs';
import { readdir, stat } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { ifMissing } from '../../../foundation/base/index.ts';
import { exactly, type Command } from '../../terminal/commands.ts';
import { exitOnSignals } from '../../../foundation/platform/process/signals.ts';

/** Releases the volume if the plugin was killed. */
const WAIT_MS = 6 * 3_600_000;

export const TRANSFER: readonly Command[] = [
  {
    name: 'transfer wait',
    summary: 'Keep a pod running for six hours, so that its files can be copied',
    examples: ['binnacle util transfer wait'],
    async run() {
      exitOnSignals();
      await sleep(WAIT_MS);
    },
  },
  {
    name: 'transfer list',
    parameters: '<directory>',
    summary: 'Print the size of each file in a directory tree as JSON',
    examples: ['binnacle util transfer list /var/lib/binnacle'],
    async run(args) {
      const [directory = ''] = exactly(args, 'transfer list', '<directory>');
      process.stdout.write(`${JSON.stringify(await sizesIn(directory))}\n`);
    },
  },
  {
    name: 'transfer read',
    parameters: '<filename>',
    summary: 'Write a file to standard output',
    examples: ['binnacle util transfer read /var/lib/binnacle/member/snap/db'],
    async run(args) {
      const [file = ''] = exactly(args, 'transfer read', '<filename>');
      await pipeline(createReadStream(file), process.stdout, { end: false });
    },
  },
];

async function sizesIn(directory: string): Promise<Record<string, number>> {
  const options = { recursive: true, withFileTypes: true } as const;
  const entries = (await readdir(directory, options).catch(ifMissing)) ?? [];
  const sizes: Record<string, number> = {};
  for (const { parentPath, name } of entries.filter((entry) => entry.isFile())) {
    const path = join(parentPath, name);
    sizes[relative(directory, path)] = (await stat(path)).size;
  }
  return sizes;
}
