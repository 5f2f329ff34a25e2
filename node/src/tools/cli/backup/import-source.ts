// The file of `binnacle backup import`, which is read twice: for the plan, and for the import.
import { randomUUID } from 'node:crypto';
import { open, stat, unlink, type FileHandle } from 'node:fs/promises';
import { createReadStream } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { messageOf } from '../../../foundation/base/index.ts';
import { withProgress } from '../../terminal/progress.ts';

const CHUNK_BYTES = 64 * 1024;

export interface ImportSource extends AsyncDisposable {
  readonly name: string;
  /**
   * Reads the file from its start.
   * @throws Error if the file has changed since it was opened
   */
  read(onProgress?: (bytes: number, totalBytes: number) => void): AsyncIterable<Uint8Array>;
}

/** @param path `-` for standard input */
export async function openSource(path: string): Promise<ImportSource> {
  const isStandardInput = path === '-' || path === '/dev/stdin';
  const name = isStandardInput ? 'standard input' : path;
  const file = await (isStandardInput ? copyOf(process.stdin) : openPath(path)).catch(
    (error: unknown) => {
      throw new Error(`cannot read ${name}: ${messageOf(error)}`, { cause: error });
    },
  );
  const opened = await file.stat();
  return {
    name,
    async *read(onProgress) {
      for (let position = 0; position < opened.size;) {
        const { buffer, bytesRead } = await file.read(Buffer.alloc(CHUNK_BYTES), { position });
        // Only what the plan has checked may be written.
        const { size, mtimeMs } = await file.stat();
        if (size !== opened.size || mtimeMs !== opened.mtimeMs || bytesRead === 0)
          throw new Error(`${name} has changed since it was opened`);
        position += bytesRead;
        onProgress?.(position, size);
        yield buffer.subarray(0, bytesRead);
      }
    },
    [Symbol.asyncDispose]: () => file.close(),
  };
}

async function openPath(path: string): Promise<FileHandle> {
  const stats = await stat(path);
  if (stats.isDirectory())
    throw new Error('it is a directory. To restore a backup, use `binnacle restore`');
  return stats.isFile() ? open(path) : copyOf(createReadStream(path));
}

/** A pipe can be read only once. Its copy has no name, so no values remain after a crash. */
async function copyOf(pipe: AsyncIterable<Uint8Array>): Promise<FileHandle> {
  const path = join(tmpdir(), `binnacle-import-${randomUUID()}`);
  const cannotCopy = (error: unknown): never => {
    throw new Error(
      `cannot copy it to ${tmpdir()}: ${messageOf(error)}. Set TMPDIR to another directory, or import a regular file`,
    );
  };
  const file = await open(path, 'wx+', 0o600).catch(cannotCopy);
  try {
    await unlink(path);
    for await (const chunk of withProgress(pipe, { title: 'reading keys' }))
      await file.appendFile(chunk).catch(cannotCopy);
    return file;
  } catch (error) {
    await file.close();
    throw error;
  }
}
