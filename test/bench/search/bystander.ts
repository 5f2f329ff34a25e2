// Another client, which reads one small key again and again. It has its own thread, so that the
// time to decode a large response is not counted as its wait.
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { Worker, parentPort, workerData } from 'node:worker_threads';
import { KVService } from '../../../node/src/foundation/wire/gen/rpc.ts';
import { Client, callOf } from '../../support/paced-client.ts';
import { threadCpuUs } from '../lib/measure.ts';

/** Shorter waits can go unnoticed. */
export const PAUSE_MS = 10;
const ROLE = 'bystander';

interface Target {
  readonly url: string;
  readonly token: string | undefined;
  readonly pid: number;
}

export interface Waits {
  /** The longest read. */
  readonly wallMs: number;
  /** The same, but a read counts for no more than the CPU time that the server used during it. */
  readonly waitMs: number;
}

export class Bystander implements AsyncDisposable {
  readonly #worker = new Worker(new URL(import.meta.url), { workerData: ROLE });

  /** Resolves after the first read. */
  async start(target: Target): Promise<void> {
    await this.#request(target);
  }

  async stop(): Promise<Waits> {
    return (await this.#request(undefined)) as Waits;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#worker.terminate();
  }

  async #request(target: Target | undefined): Promise<unknown> {
    this.#worker.postMessage(target);
    return (await once(this.#worker, 'message'))[0];
  }
}

async function standBy({ url, token, pid }: Target, isOver: () => boolean): Promise<void> {
  using client = new Client(url, 'grpc', token);
  const read = callOf(KVService.range, { key: Buffer.from('bystander') });
  const cpuMs = (): number =>
    threadCpuUs([pid])
      .values()
      .reduce((a, b) => a + b, 0) / 1000;
  await client.unary(read);
  parentPort!.postMessage(undefined);
  let [wallMs, waitMs] = [0, 0];
  for (await sleep(1); !isOver(); await sleep(PAUSE_MS)) {
    const [cpuBeforeMs, sentMs] = [cpuMs(), performance.now()];
    await client.unary(read);
    const tookMs = performance.now() - sentMs;
    wallMs = Math.max(wallMs, tookMs);
    if (tookMs > waitMs) waitMs = Math.max(waitMs, Math.min(tookMs, cpuMs() - cpuBeforeMs));
  }
  parentPort!.postMessage({ wallMs, waitMs } satisfies Waits);
}

if (workerData === ROLE) {
  let current: Target | undefined;
  parentPort!.on('message', (target: Target | undefined) => {
    current = target;
    if (target !== undefined) void standBy(target, () => current !== target);
  });
}
