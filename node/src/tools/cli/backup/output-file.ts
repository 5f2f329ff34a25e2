// Writes a command's result, which holds the values of keys, to a private file or standard output.
import { randomUUID } from 'node:crypto';
import { createWriteStream } from 'node:fs';
import { lstat, rename, rm } from 'node:fs/promises';
import { pipeline } from 'node:stream/promises';
import { ifMissing } from '../../../foundation/base/index.ts';

/**
 * Writing in place would destroy an earlier file on a failure, and keep its permissions.
 * @param output `-` for standard output
 */
export async function writeOutput(
  content: AsyncIterable<string | Uint8Array>,
  output: string,
): Promise<void> {
  if (output === '-') return pipeline(content, process.stdout, { end: false });
  // A rename would replace a pipe, or a link such as /dev/stdout.
  if ((await lstat(output).catch(ifMissing))?.isFile() === false)
    return pipeline(content, createWriteStream(output, { mode: 0o600 }));
  const partial = `${output}.${randomUUID()}.part`;
  try {
    await pipeline(content, createWriteStream(partial, { flags: 'wx', mode: 0o600, flush: true }));
    await rename(partial, output);
  } finally {
    await rm(partial, { force: true });
  }
}
