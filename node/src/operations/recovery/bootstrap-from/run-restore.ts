// Runs `binnacle restore` as a child process, which can have other cloud credentials than its
// parent.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';

export interface RestoreProcess {
  /** How to start `binnacle`. */
  readonly command: readonly string[];
  readonly flags: readonly string[];
  readonly environment: NodeJS.ProcessEnv;
  readonly onLine: (line: string) => void;
}

/** @throws Error with the last line of its standard error */
export async function runRestore(restore: RestoreProcess): Promise<void> {
  const { command, flags, environment, onLine } = restore;
  const [program = '', ...args] = command;
  const child = spawn(program, [...args, 'restore', ...flags], {
    env: environment,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let lastError = '';
  createInterface({ input: child.stdout }).on('line', onLine);
  createInterface({ input: child.stderr }).on('line', (line) => {
    onLine(line);
    lastError = line.replace(/^Error: /, '') || lastError;
  });
  await once(child, 'close');
  if (child.exitCode === 0) return;
  throw new Error(
    child.signalCode === null ? lastError : `binnacle restore was killed by ${child.signalCode}`,
  );
}
