// A call to one member is repeated until its time is over, which is long where a member has much to read. A caller that could go to another
// member wants to know earlier that this one is gone.
import { setTimeout as sleep } from 'node:timers/promises';
import type { Client } from '../client/index.ts';

const LOOK_PAUSE_MS = 2_000;
/** A busy member may take its time to answer. */
const LOOK_TIMEOUT_MS = 10_000;

/** Aborts `work`, with the member's silence as the reason, when the member does not answer any more. */
export async function whileThere<T>(
  { maintenance }: Pick<Client, 'maintenance'>,
  endpoint: string,
  work: (signal: AbortSignal) => Promise<T>,
  pauseMs = LOOK_PAUSE_MS,
): Promise<T> {
  const gone = new AbortController();
  const done = new AbortController();
  const { signal } = done;
  const look = async (): Promise<never> => {
    for (;;) {
      await sleep(pauseMs, undefined, { signal });
      await maintenance.status(endpoint, { timeoutMs: LOOK_TIMEOUT_MS, signal });
    }
  };
  look().catch((error: unknown) => gone.abort(error));
  try {
    return await work(gone.signal);
  } finally {
    done.abort();
  }
}
