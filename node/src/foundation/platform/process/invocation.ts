// The arguments, variables and working directory as the parent passed them. Node decodes them as
// UTF-8 and replaces invalid bytes with U+FFFD, which would make different keys or paths equal.
import { isUtf8 } from 'node:buffer';
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { escapedFromBytes } from '../../base/escaped-bytes.ts';
import { printable } from '../../base/printable.ts';
import { codeOf } from '../../base/thrown.ts';

const mayBeChanged = (text = ''): boolean => text.includes('\ufffd');

/**
 * Puts the invalid bytes back into `process.argv`, escaped as in base/escaped-bytes.ts.
 * @throws Error if a setting in the environment has such bytes, or if they cannot be recovered
 */
export function restoreArguments(): void {
  const count = process.argv.length - 2;
  if (process.argv.slice(2).some(mayBeChanged))
    process.argv.splice(2, count, ...original('cmdline').slice(-count));
  for (const name of Object.keys(process.env)) {
    if (!name.startsWith('ETCD') || !mayBeChanged(process.env[name])) continue;
    if (original('environ').some((entry) => entry.startsWith(`${name}=`) && !entry.isWellFormed()))
      throw new Error(`${printable(name)} is not valid UTF-8; convert its value`);
  }
  // `path.resolve` would otherwise name another directory.
  if (mayBeChanged(workingDirectory()) && !isUtf8(realpathSync.native('.', 'buffer')))
    process.cwd = () => {
      throw new Error('the working directory is not valid UTF-8; use absolute paths');
    };
}

function original(file: 'cmdline' | 'environ'): string[] {
  const path = `/proc/self/${file}`;
  if (!existsSync(path))
    throw new Error(
      'an argument or variable is not valid UTF-8, and cannot be read without /proc; use standard input or txn for binary data',
    );
  return escapedFromBytes(readFileSync(path)).split('\0').slice(0, -1);
}

/**
 * @throws Error for an argument with invalid bytes. It is not shown, because it can be a password.
 */
export function requireText(args: readonly string[]): void {
  if (!args.every((argument) => argument.isWellFormed()))
    throw new Error(
      'an argument is not valid UTF-8; convert it. Only keys and values of get, put, del, watch and role can be binary',
    );
}

/** Unlike `process.cwd()`, this works after the directory has been removed. */
export function workingDirectory(): string {
  try {
    return process.cwd();
  } catch {
    return '.';
  }
}

/**
 * A worker thread cannot start in a removed directory. Relative paths fail in /dev/fd as they did
 * there.
 */
export function leaveRemovedDirectory(): void {
  try {
    realpathSync.native('.');
  } catch (error) {
    if (codeOf(error) === 'ENOENT') process.chdir('/dev/fd');
  }
}
