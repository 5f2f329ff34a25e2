// Reads a command's standard input.
import { readStream, secretOf } from '../../../foundation/platform/user-files.ts';
import { LineError, linesOf } from '../../../foundation/platform/user-text.ts';

const NAME = 'standard input';
const LINE_LIMIT_MIB = 256;

/** Reads a value byte for byte. */
export function readInput(): Promise<Uint8Array> {
  return readStream(process.stdin, NAME, 'value');
}

export async function readInputPassword(): Promise<string> {
  return secretOf(await readStream(process.stdin, NAME, 'password'), `the password on ${NAME}`);
}

/** Yields lines as they arrive. Text after the last newline is incomplete and is dropped. */
export async function* inputLines(
  input: AsyncIterable<Buffer> = process.stdin,
): AsyncGenerator<string, void, void> {
  try {
    for await (const line of linesOf(input, LINE_LIMIT_MIB)) {
      if (line.endsWith('\n')) yield line.slice(0, -1);
      else if (line.includes('\r'))
        throw new Error(`${NAME} has CR line ends; convert them to LF or CR LF`);
    }
  } catch (error) {
    if (!(error instanceof LineError)) throw error;
    throw new Error(`${NAME}: line ${error.line} ${error.message}`, { cause: error });
  }
}
