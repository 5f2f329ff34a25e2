// Command errors and their exit codes, which scripts know from etcdctl.
import { printableLines } from '../../foundation/base/printable.ts';
import { messageOf } from '../../foundation/base/thrown.ts';
import { hasEtcdName } from '../../foundation/platform/process/identity.ts';

export const EXIT_ERROR = 1;
/** A lease lookup or renewal failed. */
export const EXIT_BAD_CONNECTION = 2;
const EXIT_INVALID_INPUT = 3;
const EXIT_UNSUPPORTED = 4;
/** A watch or download ended prematurely. */
export const EXIT_INTERRUPTED = 5;
const EXIT_BAD_ARGUMENTS = 128;

/** The command line is invalid. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
}

/** A flag is unknown or has an invalid value. etcd's tools exit with status 1 for this. */
export class InvalidFlagError extends UsageError {}

/** Standard input is invalid or incomplete. */
export class InputError extends Error {
  override readonly name = 'InputError';
}

/** A failure with a specific exit code. */
export class ExitError extends Error {
  readonly exitCode: number;

  constructor(exitCode: number, message: string) {
    super(message);
    this.name = 'ExitError';
    this.exitCode = exitCode;
  }
}

/** The command does not support a flag's value. */
export class UnsupportedError extends ExitError {
  constructor(message: string) {
    super(EXIT_UNSUPPORTED, message);
    this.name = 'UnsupportedError';
  }
}

/**
 * Scripts match etcdctl's whole message, so under that name the cause of a timeout gets its own
 * line.
 */
export function failureText(error: unknown): string {
  const text = messageOf(error);
  const cause = /(No connection established.*): (?=context deadline exceeded)/s.exec(text);
  if (cause === null || !hasEtcdName()) return text;
  process.stderr.write(`Warning: ${printableLines(cause[1]!)}\n`);
  return text.replace(cause[0], '');
}

/** Prints `Error: …` and sets the exit code. */
export function reportFailure(error: unknown, usageExitCode = EXIT_BAD_ARGUMENTS): void {
  const message = printableLines(failureText(error));
  process.stderr.write(`Error: ${message}\n`);
  process.exitCode = exitCodeOf(error, usageExitCode);
}

function exitCodeOf(error: unknown, usageExitCode: number): number {
  if (error instanceof InvalidFlagError && hasEtcdName()) return EXIT_ERROR;
  if (error instanceof UsageError) return usageExitCode;
  if (error instanceof ExitError) return error.exitCode;
  return error instanceof InputError ? EXIT_INVALID_INPUT : EXIT_ERROR;
}
