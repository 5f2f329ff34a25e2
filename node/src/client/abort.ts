// All locks of a session, and often all watches of a program, share one signal. An EventTarget
// searches its listeners on every change, so they share one listener too.
const waiting = new WeakMap<AbortSignal, Set<() => void>>();

function notify(this: AbortSignal): void {
  for (const callback of waiting.get(this) ?? []) {
    try {
      callback();
    } catch (error) {
      // As with separate listeners, a failure is uncaught and does not affect the others.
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
  if (signal === undefined) return () => {};
  const callbacks = waiting.get(signal) ?? new Set();
  waiting.set(signal, callbacks.add(callback));
  signal.addEventListener('abort', notify, { once: true });
  return () => {
    callbacks.delete(callback);
    if (callbacks.size === 0) signal.removeEventListener('abort', notify);
  };
}
