// Cancellation and timeouts.
import { GrpcStatus, StatusError } from '../base/errors.ts';
import type { CallOptions } from './options.ts';

// All locks of a session, and often all watches of a program, share one signal. An EventTarget
// searches its listeners on every change, so they share one listener too.
const waiting = new WeakMap<AbortSignal, Set<() => void>>();

function notify(this: AbortSignal): void {
  for (const callback of waiting.get(this) ?? []) {
    try {
      callback();
    } catch (error) {
      // As with separate listeners, an error in one callback is uncaught, and does not affect the
      // others.
      queueMicrotask(() => {
        throw error;
      });
    }
  }
}

/**
 * Calls `callback` when the signal is aborted later.
 * @returns a function that unsubscribes
 */
export function onAbort(signal: AbortSignal | undefined, callback: () => void): () => void {
  if (!signal) return () => {};
  const callbacks = waiting.get(signal) ?? new Set();
  waiting.set(signal, callbacks.add(callback));
  signal.addEventListener('abort', notify, { once: true });
  return () => {
    callbacks.delete(callback);
    if (callbacks.size === 0) signal.removeEventListener('abort', notify);
  };
}

export const MAX_TIMER_MS = 2 ** 31 - 1;

export const deadlineExceeded = (cause?: string): StatusError =>
  new StatusError(
    GrpcStatus.DeadlineExceeded,
    `context deadline exceeded${cause ? `: ${cause}` : ''}`,
  );

/** Runs `work` with a signal that is aborted at the timeout, or along with either other signal. */
export async function within<T>(
  { timeoutMs = Infinity, signal }: CallOptions,
  other: AbortSignal | undefined,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const ended = new AbortController();
  const expire = (): void => ended.abort(deadlineExceeded());
  const timer = timeoutMs > MAX_TIMER_MS ? undefined : setTimeout(expire, timeoutMs);
  const subscriptions = [signal, other].map((source) => {
    if (source?.aborted === true) ended.abort(source.reason);
    return onAbort(source, () => ended.abort(source?.reason));
  });
  try {
    return await work(ended.signal);
  } finally {
    clearTimeout(timer);
    for (const unsubscribe of subscriptions) unsubscribe();
  }
}
