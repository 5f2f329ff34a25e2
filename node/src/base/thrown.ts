// Anything can be thrown. These tell it as an error, or as text.

/** Node's advice on certificates of unknown authorities, which is for users who start Node themselves. */
const ADVICE_OF_NODE = /; if the root CA is installed locally, try running Node\.js .*$/;

export const withoutAdvice = (message: string): string => message.replace(ADVICE_OF_NODE, '');

export const messageOf = (thrown: unknown): string =>
  thrown instanceof Error ? withoutAdvice(thrown.message) || thrown.name : String(thrown);

/** With the places in the code that led there, for logs. */
export const stackOf = (thrown: unknown): string =>
  thrown instanceof Error ? (thrown.stack ?? thrown.message) : String(thrown);

export const asError = (thrown: unknown): Error =>
  thrown instanceof Error ? thrown : new Error(String(thrown));

/** `ENOENT` and its like, of an error of the system. */
export const codeOf = (thrown: unknown): string | undefined =>
  thrown instanceof Error && 'code' in thrown && typeof thrown.code === 'string'
    ? thrown.code
    : undefined;

/** Whether an error, or what caused it, is that a disk has no more room. */
export function isDiskFull(thrown: unknown): boolean {
  if (!(thrown instanceof Error)) return false;
  return codeOf(thrown) === 'ENOSPC' || codeOf(thrown) === 'EDQUOT' || isDiskFull(thrown.cause);
}
