// By default, the Kubernetes provider waits for every object, keeps a failed Job, and creates a
// replacement before it deletes the old object. These annotations and options change that.

export const SKIP_AWAIT = { 'pulumi.com/skipAwait': 'true' };

/** The next update recreates a failed Job. */
export const RETRY_FAILED = { 'pulumi.com/replaceUnready': 'true' };

export const JOB_TIMEOUT_MS = 20 * 60_000;
export const JOB_TIMEOUT = { customTimeouts: { create: `${JOB_TIMEOUT_MS / 60_000}m` } };

/**
 * For an object that keeps its name, or can return to an earlier one: creating it first would fail
 * with "already exists". It must be explicit, because the `transforms` option turns the default
 * into false.
 */
export const DELETE_FIRST = { deleteBeforeReplace: true };

/**
 * For an object without data that ordinary updates replace or remove, also in a protected cluster.
 * A destroy still keeps it if a protected object depends on it.
 */
export const DISPOSABLE = { ...DELETE_FIRST, protect: false };

/**
 * For a Job or a rollout gate, of which a cluster with `retainOnDelete` would otherwise keep one
 * for each update.
 */
export const TEMPORARY = { protect: false, retainOnDelete: false };
