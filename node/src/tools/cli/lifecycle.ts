// The first and the last steps of every command's process.
import { reportFailure } from '../terminal/errors.ts';
import { showAsProgram } from '../../foundation/platform/process/identity.ts';
import { restoreArguments } from '../../foundation/platform/process/invocation.ts';
import { useBlockingOutput } from '../../foundation/platform/process/output.ts';
import { handleSignals } from '../../foundation/platform/process/signals.ts';

export function prepareProcess(): void {
  handleSignals();
  orExit(restoreArguments);
  showAsProgram();
}

/**
 * Otherwise a pipe's output piles up in memory. A lease must be renewed even if nobody reads the
 * confirmations.
 */
export function blockOutputOfTool(argv: readonly string[]): void {
  if (!argv.includes('keep-alive')) useBlockingOutput();
}

export function orExit(step: () => void): void {
  try {
    step();
  } catch (error) {
    reportFailure(error);
    process.exit();
  }
}

/**
 * Exits explicitly, because a pending connection to an unresponsive host would keep the process
 * alive for minutes. Output errors have their own exit path.
 */
export function exit(): void {
  process.stdout.write('', (error) => {
    if (!error) process.exit();
  });
}
