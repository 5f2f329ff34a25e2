// Annotations and options that tell the Kubernetes provider how to wait for an object and replace it.

export const SKIP_AWAIT = { 'pulumi.com/skipAwait': 'true' };

/** The next update recreates a failed Job. */
export const RETRY_FAILED = { 'pulumi.com/replaceUnready': 'true' };

export const JOB_TIMEOUT = { customTimeouts: { create: '20m' } };

/**
 * For an object with a hash in its name. A failed update would otherwise leave the previous one in
 * place, and reverting to it would fail with "already exists".
 */
export const DELETE_FIRST = { deleteBeforeReplace: true };
