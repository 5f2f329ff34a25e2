// Signal handling for commands that run until interrupted and then need to clean up.
import { hasEtcdName } from '../../../foundation/platform/process/identity.ts';

/** Aborted by the first SIGINT or SIGTERM. A second signal terminates the process immediately. */
export function interruption(): AbortSignal {
  const interrupted = new AbortController();
  for (const name of ['SIGINT', 'SIGTERM'] as const)
    process.once(name, () => interrupted.abort(new Error('interrupted')));
  return interrupted.signal;
}

/** For commands that have nothing to clean up. As `etcdctl`, the signal itself terminates them. */
export const stopRequest = (): AbortSignal =>
  hasEtcdName() ? new AbortController().signal : interruption();

/** Resolves when the signal is aborted, or immediately if it already is. */
export function aborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve();
    else signal.addEventListener('abort', () => resolve(), { once: true });
  });
}
