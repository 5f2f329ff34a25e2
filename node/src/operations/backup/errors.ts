// Backup and restore errors. Match on the code, because messages may change.

export type BackupErrorCode =
  /** The destination is unreachable, full, or rejects the request. */
  | 'Destination'
  /** The object does not exist, or no backup matches. */
  | 'NotFound'
  /** The stored data differs from what was saved. */
  | 'Damaged'
  /** The encryption key is missing, malformed or wrong. */
  | 'Key'
  /** The cluster is unreachable or cannot provide a consistent snapshot. */
  | 'Source'
  /** The restore was rejected before anything changed. */
  | 'Refused'
  /** A member failed to carry out a restore step. */
  | 'Member'
  /** The caller has stopped waiting for the destination. */
  | 'Interrupted'
  /** It is unknown whether the restore request was recorded. */
  | 'Unclear';

export class BackupError extends Error {
  readonly code: BackupErrorCode;

  constructor(code: BackupErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = 'BackupError';
    this.code = code;
  }
}

export function isBackupError(error: unknown, code?: BackupErrorCode): error is BackupError {
  return error instanceof BackupError && (code === undefined || error.code === code);
}

/** The object exists, and a retention policy or a hold forbids replacing or deleting it. */
export class ImmutableError extends BackupError {
  constructor(what: string, where: string, details: string) {
    super('Destination', `cannot ${what} ${where}: the object is immutable. Details: ${details}`);
  }
}

/** The credentials lack the permission, so the request will not succeed if it is repeated. */
export class DeniedError extends BackupError {
  constructor(message: string, options?: ErrorOptions) {
    super('Destination', message, options);
  }
}

/** The directory or the bucket does not exist. */
export class NoDestinationError extends BackupError {
  constructor(message: string, options?: ErrorOptions) {
    super('Destination', message, options);
  }
}

/** Returns false if the request had no effect because its object is immutable. */
export async function unlessImmutable(request: Promise<void>): Promise<boolean> {
  try {
    await request;
    return true;
  } catch (error) {
    if (error instanceof ImmutableError) return false;
    throw error;
  }
}
