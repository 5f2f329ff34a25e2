// Errors for database files that cannot be used.
import { DataLossError, messageOf } from '../../../foundation/base/index.ts';

/** The file is corrupt. No data from the corrupt page has been used. */
export class BackendCorruptError extends DataLossError {
  readonly path: string;
  readonly pageId: number;
  /** Byte offset in the file. */
  readonly offset: number;

  constructor(path: string, pageId: number, offset: number, what: string) {
    super(`${path}: page ${pageId}, offset ${offset}: ${what}`);
    this.name = 'BackendCorruptError';
    this.path = path;
    this.pageId = pageId;
    this.offset = offset;
  }
}

/** The file system does not let a rename replace an open file. The database is unchanged. */
export class ReplaceDeniedError extends Error {
  constructor(path: string, cause: unknown) {
    super(
      `cannot replace ${path} with its defragmented copy: ${messageOf(cause)}. The database is unchanged. Some file systems, such as Windows shares, cannot replace an open file; move the data directory to a local disk`,
      { cause },
    );
    this.name = 'ReplaceDeniedError';
  }
}

/** The file is valid, but uses a bbolt feature that etcd never does. */
export class BackendUnsupportedError extends Error {
  constructor(path: string, what: string) {
    super(`${path}: ${what}; etcd never writes such a file, so it is not a member database`);
    this.name = 'BackendUnsupportedError';
  }
}
