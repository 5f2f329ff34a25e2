// Errors for a WAL that cannot be opened.
import { salvageOrReplace } from '../../../foundation/base/index.ts';

/**
 * The WAL has damage that a torn write cannot explain. Acknowledged entries may be lost, so the
 * member must not start.
 */
export class WalCorruptError extends Error {
  readonly path: string;
  /** Byte offset of the invalid record or length field. */
  readonly offset: number;
  readonly reason: string;

  constructor(path: string, offset: number, reason: string) {
    super(
      `write-ahead log is corrupt: ${path} at byte ${offset}: ${reason}. ` +
        `Do not start this member, and check its disk. ${salvageOrReplace()}`,
    );
    this.name = 'WalCorruptError';
    this.path = path;
    this.offset = offset;
    this.reason = reason;
  }
}

/** The WAL's files are intact, but some are missing or they do not match the snapshot. */
export class WalMismatchError extends Error {
  constructor(directory: string, reason: string) {
    super(
      `write-ahead log in ${directory} is incomplete or mismatched: ${reason}. ` +
        `Restore the missing files if you can. ${salvageOrReplace()}`,
    );
    this.name = 'WalMismatchError';
  }
}
