import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Paths } from './paths.ts';
import { runningMembers } from './run-file.ts';

/** Imitates macOS, with a ps that prints this line in the C locale. */
function imitatePs(line: string): void {
  const directory = mkdtempSync(join(tmpdir(), 'binnacle-ps-'));
  const script = `#!/bin/sh\n[ "$LC_ALL" = C ] && printf '%s\\n' '${line}'\n`;
  writeFileSync(join(directory, 'ps'), script, { mode: 0o755 });
  vi.stubEnv('PATH', directory);
  const platform = Object.getOwnPropertyDescriptor(process, 'platform')!;
  Object.defineProperty(process, 'platform', { value: 'darwin' });
  onTestFinished(() => {
    Object.defineProperty(process, 'platform', platform);
    vi.unstubAllEnvs();
    rmSync(directory, { recursive: true });
  });
}

it.each([
  ['/my projects/a\\b', '/my projects/a\\b'],
  ['/café', '/cafM-CM-)'],
  ['/voilà', '/voilM-C\\240'],
  ['/日\t', '/M-fM^WM-%\\011'],
])('finds a member in %j on macOS, where ps escapes the path', (directory, printed) => {
  imitatePs(`node main.ts --name m1 --data-dir ${printed}/.binnacle/members/m1`);
  const run = { supervisorPid: 0, detached: true, startedAt: '', pids: { m1: process.pid } };
  expect([...runningMembers(new Paths(directory), run)]).toEqual([['m1', process.pid]]);
  expect([...runningMembers(new Paths('/cafè'), run)]).toEqual([]);
});
