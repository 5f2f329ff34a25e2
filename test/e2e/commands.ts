// Runs programs and waits for conditions, with limits that suit a busy machine.
import { eventually, sleep } from '../../node/src/foundation/platform/testing/waiting.ts';
import { run, type Outcome, type RunOptions } from '../support/process.ts';

export const LIMIT_MS = 8 * 60_000;

/** Rejects only if the program cannot start or does not end. */
export const attempt = (
  program: string,
  args: readonly string[],
  options: RunOptions = {},
): Promise<Outcome> => run(program, args, { timeoutMs: 2 * LIMIT_MS, ...options });

/**
 * Returns stdout.
 * @throws Error with the output unless the program exits with status 0
 */
export async function succeed(
  program: string,
  args: readonly string[],
  options: RunOptions = {},
): Promise<string> {
  const { code, stdout, stderr } = await attempt(program, args, options);
  if (code === 0) return stdout.trimEnd();
  throw new Error(`${program} ${args.join(' ')}:\n${stdout.slice(-6_000)}${stderr.slice(-6_000)}`);
}

/**
 * Repeats a check until it neither throws nor returns false. Most start a program, so it pauses
 * longer after a slow one, and leaves the CPU to the cluster.
 */
export async function until(
  what: string,
  check: () => unknown,
  timeoutMs = LIMIT_MS,
): Promise<void> {
  let pauseMs = 0;
  const probe = async (): Promise<boolean> => {
    await sleep(pauseMs);
    const beganMs = performance.now();
    try {
      return (await check()) !== false;
    } finally {
      pauseMs = Math.min(1_000 + 2 * (performance.now() - beganMs), 6_000);
    }
  };
  await eventually(what, probe, timeoutMs);
}

/** Prints at once, whereas Vitest would group the line under a heading. */
export const print = (line: string): void => void process.stdout.write(`${line}\n`);
