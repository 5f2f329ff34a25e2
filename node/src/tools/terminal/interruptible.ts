// Lets a command that changes data stop at a safe point, and report how far it got.
import { constants } from 'node:os';
import { messageOf } from '../../foundation/base/thrown.ts';
import { wasIgnored } from '../../foundation/platform/process/signals.ts';
import { ExitError } from './errors.ts';

/** npm forwards the Ctrl-C that the terminal already delivered. */
const SIGNAL_ECHO_MS = 1000;

/**
 * The first of `signals` aborts the work with `reason`, and a later one exits at once.
 * @throws ExitError with the status that a shell reports for the signal
 */
export async function interruptible<T>(
  reason: string,
  signals: readonly NodeJS.Signals[],
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const controller = new AbortController();
  let first: { atMs: number; exitCode: number } | undefined;
  const interrupt = (signal: NodeJS.Signals): void => {
    first ??= { atMs: Date.now(), exitCode: 128 + constants.signals[signal] };
    if (Date.now() - first.atMs > SIGNAL_ECHO_MS) process.exit(first.exitCode);
    controller.abort(new Error(reason));
  };
  for (const signal of signals) if (!wasIgnored(signal)) process.on(signal, interrupt);
  try {
    return await work(controller.signal);
  } catch (error) {
    throw first === undefined ? error : new ExitError(first.exitCode, messageOf(error));
  } finally {
    if (first === undefined) for (const signal of signals) process.off(signal, interrupt);
  }
}
