// Errors for database files that cannot be used.
import { DataLossError } from '../../base/index.ts';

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

/** The file is valid, but uses a bbolt feature that etcd never does. */
export class BackendUnsupportedError extends Error {
  constructor(path: string, what: string) {
    super(`${path}: ${what}; etcd never writes such a file, so it is not a member database`);
    this.name = 'BackendUnsupportedError';
  }
}
