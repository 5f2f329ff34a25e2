// A member whose disk hangs still responds and looks up to date, but never delivers a snapshot.
import { setTimeout as sleep } from 'node:timers/promises';
import { readMetrics } from '../../foundation/client/member-pages.ts';
import { isStalledIn } from '../../foundation/client/metrics-text.ts';
import type { ClusterAccess } from '../cluster-access/index.ts';

const REQUEST_TIMEOUT_MS = 2_000;
const POLL_INTERVAL_MS = 2_000;

type Access = Pick<ClusterAccess, 'tls'>;

/** False for a member that does not report whether it advances, such as etcd. */
export const isStalled = (endpoint: string, { tls }: Access): Promise<boolean> =>
  readMetrics(endpoint, tls?.client, REQUEST_TIMEOUT_MS).then(isStalledIn, () => false);

/** Rejects if the member stalls before `work` has finished. The result is then canceled. */
export async function unlessStalled<T extends { cancel(): void }>(
  work: Promise<T>,
  check: () => Promise<boolean>,
  pauseMs = POLL_INTERVAL_MS,
): Promise<T> {
  const done = new AbortController();
  const watch = async (): Promise<never> => {
    do await sleep(pauseMs, undefined, { signal: done.signal });
    while (!(await check()));
    throw new Error('the member has stalled');
  };
  try {
    return await Promise.race([work, watch()]);
  } catch (error) {
    work.then((late) => late.cancel()).catch(() => {});
    throw error;
  } finally {
    done.abort();
  }
}
