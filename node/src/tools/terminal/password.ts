// Prompts for passwords and confirmations.
import { createInterface } from 'node:readline/promises';
import { Writable } from 'node:stream';
import { UsageError } from './errors.ts';

/**
 * Prompts on the terminal without echo.
 * @throws UsageError if there is no terminal
 */
export async function promptPassword(prompt: string): Promise<string> {
  if (!process.stdin.isTTY)
    throw new UsageError(
      'cannot prompt for a password, because standard input is not a terminal; pass it with a flag (see --help)',
    );
  process.stderr.write(prompt);
  const nowhere = new Writable({ write: (_chunk, _encoding, done) => done() });
  const terminal = createInterface({ input: process.stdin, output: nowhere, terminal: true });
  try {
    return await terminal.question('');
  } finally {
    terminal.close();
    process.stderr.write('\n');
  }
}

/**
 * Prompts twice.
 * @throws UsageError
 */
export async function promptNewPassword(user: string): Promise<string> {
  const password = await promptPassword(`Password of ${user}: `);
  if (password === '')
    throw new UsageError('the password is empty; run the command again and enter one');
  const again = await promptPassword('Repeat the password: ');
  if (password !== again) throw new UsageError('the two passwords differ; run the command again');
  return password;
}

/** Returns the trimmed line, or undefined if standard input is not a terminal. */
export async function promptLine(question: string): Promise<string | undefined> {
  if (!process.stdin.isTTY) return undefined;
  const lines = createInterface({ input: process.stdin, output: process.stdout });
  return (await lines.question(question).finally(() => lines.close())).trim();
}
