// Saves the values that an import replaces, as an export, so that importing that file brings them
// back. An import has no destination for a safety backup, and its user may not be root.
import { open, type FileHandle } from 'node:fs/promises';
import { messageOf } from '../../../foundation/base/index.ts';
import { lineOf } from '../../../foundation/client/export.ts';
import type { KeyValue } from '../../../foundation/client/index.ts';

export class ReplacedValues implements AsyncDisposable {
  readonly path: string;
  private readonly file: FileHandle;

  private constructor(path: string, file: FileHandle) {
    this.path = path;
    this.file = file;
  }

  /**
   * @param given '' for a new name in the working directory
   * @throws Error if the file exists, because it may have the values of an earlier run
   */
  static async create(given: string): Promise<ReplacedValues> {
    const path = given || `replaced-${new Date().toISOString().replace(/[-:.]/g, '')}.ndjson`;
    try {
      return new ReplacedValues(path, await open(path, 'wx', 0o600));
    } catch (error) {
      throw new Error(
        `nothing was imported, because the current values cannot be saved: ${messageOf(error)}. Name a new file with --replaced-file, or discard the values with --no-safety-backup`,
        { cause: error },
      );
    }
  }

  /** Resolves once they are durable. */
  async save(values: readonly KeyValue[]): Promise<void> {
    await this.file.appendFile(values.map(lineOf).join(''));
    await this.file.datasync();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.file.close();
  }
}
