// Detects a mutant with a file of unit tests, for a bug that needs too exact a schedule for the
// simulation.
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { Violation } from '../checks/observer.ts';
import { RunnerCheck } from '../cli/runner.ts';

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));
const LIMIT_MS = 5 * 60_000;

export const isTestFile = (profile: string): boolean => profile.endsWith('.test.ts');

/** @param file relative to test/simulation */
export function firstFailedTest(
  mutant: string | undefined,
  file: string,
): Promise<Violation | undefined> {
  const vitest = ['node_modules/vitest/vitest.mjs', 'run', '--project=unit', '--bail=1'];
  const env = {
    ...process.env,
    NO_COLOR: '1',
    ...(mutant !== undefined && {
      MUTANT: mutant,
      NODE_OPTIONS: `--import=${new URL('preload.ts', import.meta.url).href}`,
    }),
  };
  const options = { cwd: ROOT, env, timeout: LIMIT_MS, maxBuffer: Infinity };
  return new Promise((resolve) => {
    execFile(process.execPath, [...vitest, `test/simulation/${file}`], options, (error, _, log) => {
      if (error === null) return resolve(undefined);
      // Only a failed test detects a bug. A run that could not start proves nothing.
      const text = /^ FAIL .*? > (.*)$/m.exec(log)?.[1];
      const check = text === undefined ? RunnerCheck.Hang : 'test';
      resolve({ check, text: text ?? error.message, atMs: 0 });
    });
  });
}
