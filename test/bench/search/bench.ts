// Runs shapes on both servers, and writes their data whenever it is not the right one.
import { setTimeout as sleep } from 'node:timers/promises';
import { KVService } from '../../../node/src/foundation/wire/gen/rpc.ts';
import { CALL_TIMEOUT_MS, within, type Client } from '../../support/paced-client.ts';
import { startCpuMeter } from '../lib/measure.ts';
import type { Bystander } from './bystander.ts';
import { keyOf } from './data.ts';
import type { Scene } from './job.ts';
import type { Shape } from './shape.ts';
import { send, writesOf, type Subject } from './subject.ts';
import type { Pair } from './verdict.ts';

/** A database commit up to 500 ms after a write is part of its cost. */
const SETTLE_MS = 600;

export class Bench {
  readonly #subjects: Readonly<Record<keyof Pair, Subject>>;
  readonly #bystander: Bystander;
  #stored: { dataNumber: number; size: number; isChanged: boolean } | undefined;

  constructor(subjects: Readonly<Record<keyof Pair, Subject>>, bystander: Bystander) {
    this.#subjects = subjects;
    this.#bystander = bystander;
  }

  async measure(shape: Shape, size: number): Promise<Pair> {
    const { dataNumber, job } = shape;
    await this.#provideData(shape, size);
    this.#stored = undefined;
    using clients = new DisposableStack();
    const run = (server: keyof Pair) =>
      this.#run(this.#subjects[server], shape, size, clients).catch((cause: unknown) => {
        throw new Error(`the job failed on ${server === 'ours' ? 'Binnacle' : 'etcd'}`, { cause });
      });
    const ours = await run('ours');
    const etcd = await run('etcd');
    const pair = { ours: await ours.cost, etcd: await etcd.cost };
    if (ours.items !== etcd.items)
      throw new Error(`received ${ours.items} items from Binnacle, and ${etcd.items} from etcd`);
    if (job.effect !== 'destroys')
      this.#stored = { dataNumber, size, isChanged: job.effect === 'writes' };
    return pair;
  }

  /** A job that writes tolerates what others have written, which saves most of the time. */
  async #provideData({ dataNumber, dataAt, job }: Shape, size: number): Promise<void> {
    const stored = this.#stored;
    const isSame = stored?.dataNumber === dataNumber && stored.size === size;
    if (isSame && (!stored.isChanged || job.effect === 'writes')) return;
    const data = dataAt(size);
    const writes = writesOf(data);
    await Promise.all(Object.values(this.#subjects).map((one) => one.replaceData(data, writes)));
    await sleep(SETTLE_MS);
  }

  /** The server settles while the next one runs. */
  async #run(subject: Subject, shape: Shape, size: number, clients: DisposableStack) {
    const key = keyOf(shape.dataAt(size), 0);
    const opened: Client[] = [];
    const scene: Scene = {
      data: shape.dataAt(size),
      size,
      revisions: subject.revisions,
      connect: (as = 'user', transport) => {
        opened.push(clients.use(subject.connect(transport ?? shape.transport, as)));
        return opened.at(-1)!;
      },
    };
    const work = await within(CALL_TIMEOUT_MS, 'preparing', Promise.try(shape.job.prepare, scene));
    // Connecting would cost more than the few requests of each client.
    await Promise.all(
      opened.map((client) => send(client, KVService.range, { key, countOnly: true })),
    );
    const { clientUrl: url, pid } = subject.cluster.member(0);
    await this.#bystander.start({ url, pid, token: subject.tokens.root });
    const usedUs = startCpuMeter(subject.cluster);
    const done = within(CALL_TIMEOUT_MS, 'the job', work());
    await Promise.allSettled([done]);
    const waits = await this.#bystander.stop();
    const items = await done;
    const settled = sleep(shape.job.effect === 'reads' ? 0 : SETTLE_MS);
    return { items, cost: settled.then(() => ({ cpuMs: usedUs() / 1000, ...waits })) };
  }
}
