// A call to one member is retried until its timeout, which is long for calls that read the whole
// store. Polling the member lets the caller switch to another one sooner.
import { setTimeout as sleep } from 'node:timers/promises';
import type { Client } from '../../foundation/client/index.ts';

interface StatusQuery {
  status(...args: Parameters<Client['maintenance']['status']>): Promise<unknown>;
}

const POLL_INTERVAL_MS = 2_000;
/** A busy member may be slow to respond. */
const POLL_TIMEOUT_MS = 10_000;

/** Aborts `work` with the health check's error when the member stops responding. */
export async function whileReachable<T>(
  { maintenance }: { readonly maintenance: StatusQuery },
  endpoint: string,
  work: (signal: AbortSignal) => Promise<T>,
  pauseMs = POLL_INTERVAL_MS,
): Promise<T> {
  const gone = new AbortController();
  const done = new AbortController();
  const { signal } = done;
  const look = async (): Promise<never> => {
    for (;;) {
      await sleep(pauseMs, undefined, { signal });
      await maintenance.status(endpoint, { timeoutMs: POLL_TIMEOUT_MS, signal });
    }
  };
  look().catch((error: unknown) => gone.abort(error));
  try {
    return await work(gone.signal);
  } finally {
    done.abort();
  }
}
