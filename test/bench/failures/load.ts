/** What the clients of kube-apiserver notice. Requests are sent when due, and are never retried. */
import { randomUUID } from 'node:crypto';
import { sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';
import type { ApiServer, Request } from '../../support/api-server.ts';
import { atRate, latenciesOf, LEASES, renewal, type Write } from '../apiserver/node-load.ts';
import type { Sample } from '../lib/workload.ts';

export const SLOW_MS = 250;
const OBJECTS = 200;
const TIMEOUT_MS = 10_000;
const POLL_MS = 200;

export async function runClients(server: ApiServer, seconds: number): Promise<Sample> {
  const requests: Write[] = [];
  const acknowledgedMs = new Map<number, number>();
  const watcher = new Watcher(server);
  const send = async (request: Request): Promise<boolean> => {
    const sentMs = performance.now();
    const path = `${request.path}${request.path.includes('?') ? '&' : '?'}timeout=${TIMEOUT_MS}ms`;
    const failure = await server.send({ ...request, path }).then(
      () => undefined,
      (error: unknown) => ({ error }),
    );
    requests.push({ sentMs, endedMs: performance.now(), ...failure });
    return failure === undefined;
  };
  await Promise.all([
    atRate(20, seconds, async (n) => {
      if (await send(renewal(n % OBJECTS, `${watcher.mark}${n}`)))
        acknowledgedMs.set(n, performance.now());
    }),
    atRate(20, seconds, () => send({ method: 'GET', path: '/api/v1/namespaces/default' })),
    atRate(2, seconds, () =>
      send({ method: 'GET', path: `${LEASES}?fieldSelector=metadata.name%3Dnode-0` }),
    ),
  ]);
  const figures = {
    failedRequests: requests.filter((each) => 'error' in each).length,
    slowRequests: requests.filter(({ sentMs, endedMs }) => endedMs - sentMs > SLOW_MS).length,
    ...latenciesOf(requests),
    ...(await watcher.finish(acknowledgedMs)),
  };
  return { operations: requests.length, seconds, figures };
}

/** Watches the written objects, and starts over when its watch ends, like an informer. */
class Watcher {
  /** Precedes the number of each write, to distinguish it from those of the warm-up. */
  readonly mark = `${randomUUID()}-`;
  readonly #deliveredMs = new Map<number, number>();
  readonly #abort = new AbortController();
  #brokenWatches = 0;

  constructor(server: ApiServer) {
    void this.#watch(server);
  }

  /** An event that never arrives counts as late until the end of the wait. */
  async finish(acknowledgedMs: ReadonlyMap<number, number>): Promise<Record<string, number>> {
    const writes = [...acknowledgedMs];
    const deadlineMs = performance.now() + TIMEOUT_MS;
    while (performance.now() < deadlineMs && writes.some(([n]) => !this.#deliveredMs.has(n)))
      await sleep(POLL_MS);
    const delays = writes.map(([n, atMs]) => (this.#deliveredMs.get(n) ?? deadlineMs) - atMs);
    this.#abort.abort();
    return { eventDelayMs: Math.max(0, ...delays), brokenWatches: this.#brokenWatches };
  }

  async #watch(server: ApiServer): Promise<void> {
    const { signal } = this.#abort;
    const path = `${LEASES}?watch=1&resourceVersion=0`;
    for (; !signal.aborted; await sleep(POLL_MS)) {
      let wasEstablished = false;
      const onLine = (line: string): void => {
        wasEstablished ||= line.startsWith('{"type":');
        // An event also delivers the earlier writes of its object.
        const last = parseInt(line.split(this.mark)[1] ?? '', 10);
        for (let n = last; n >= 0 && !this.#deliveredMs.has(n); n -= OBJECTS)
          this.#deliveredMs.set(n, performance.now());
      };
      await server.send({ method: 'GET', path, signal, onLine }).catch(() => undefined);
      if (wasEstablished) this.#brokenWatches++;
    }
  }
}
