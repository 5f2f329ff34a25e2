// Helpers for caught values, which can be of any type.

/** Node appends this hint to unknown-CA errors. It only helps users who start Node themselves. */
const ADVICE_OF_NODE = /; if the root CA is installed locally, try running Node\.js .*$/;

export const withoutAdvice = (message: string): string => message.replace(ADVICE_OF_NODE, '');

export const messageOf = (thrown: unknown): string =>
  thrown instanceof Error ? withoutAdvice(thrown.message) || thrown.name : String(thrown);

/** Includes the stack trace, for logs. */
export const stackOf = (thrown: unknown): string =>
  thrown instanceof Error ? (thrown.stack ?? thrown.message) : String(thrown);

export const asError = (thrown: unknown): Error =>
  thrown instanceof Error ? thrown : new Error(String(thrown));

/** The code of a system error, such as `ENOENT`. */
export const codeOf = (thrown: unknown): string | undefined =>
  thrown instanceof Error && 'code' in thrown && typeof thrown.code === 'string'
    ? thrown.code
    : undefined;

/** Whether the error or one of its causes reports a full disk or an exceeded quota. */
export function isDiskFull(thrown: unknown): boolean {
  if (!(thrown instanceof Error)) return false;
  return codeOf(thrown) === 'ENOSPC' || codeOf(thrown) === 'EDQUOT' || isDiskFull(thrown.cause);
}

/**
 * Handles the error of a file operation: undefined if the file does not exist.
 * @throws any other
 */
export function ifMissing(thrown: unknown): undefined {
  if (codeOf(thrown) !== 'ENOENT') throw thrown;
}
