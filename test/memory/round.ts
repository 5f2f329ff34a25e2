// Clients that run at the same time, and the outcomes that the manual allows them.
import { setTimeout as sleep } from 'node:timers/promises';
import type { SimRandom } from '../simulation/world/random.ts';
import type { Client } from '../support/paced-client.ts';
import { inParallel } from '../support/requests.ts';
import { NOTHING, count, isEqual, sum, textOf, type Tally } from '../support/tally.ts';
import type { Transport } from '../support/transports.ts';
import { MIB } from './data.ts';
import type { Request } from './reads.ts';
import { follow, type Watch } from './watches.ts';
import type { Change } from './writes.ts';

/** docs/reference/memory.md#size-limits */
const REJECTED = /more than this member can spare/;
/** What fits depends on the other clients, but this part of the limit always does. */
const ALWAYS_FITS = 1 / 32;
/** The copies of one request return about this much together, which bounds a seed's duration. */
const CROWD_BYTES = 300 * MIB;
const ITEM_BYTES = 1500;
/** A member may disconnect a client that reads nothing for this long. */
const EVICTION_MS = 10_000;

export interface Outcomes {
  complete: number;
  rejected: number;
  canceled: number;
  disconnected: number;
}

export interface Setting {
  readonly connect: (transport: Transport) => Client;
  readonly transports: readonly Transport[];
  readonly limitBytes: number;
  /** How long a stalled client reads nothing. */
  readonly stallMs: number;
  readonly outcomes: Outcomes;
  /** The calls in progress, for the report of a failure. */
  readonly running: Set<{ readonly name: string }>;
}

type Habit = 'fast' | 'stalled' | 'leaving';

export class Round implements Disposable {
  readonly #random: SimRandom;
  readonly #setting: Setting;
  /** Connections outlive their calls, so that closing them cannot hide a leak. */
  readonly #clients = new DisposableStack();

  constructor(random: SimRandom, setting: Setting) {
    this.#random = random;
    this.#setting = setting;
  }

  async read(request: Request): Promise<void> {
    const transports = request.name.startsWith('RangeStream')
      ? (['grpc'] as const)
      : this.#setting.transports;
    const weightBytes = request.weightBytes / 2;
    const crowd = this.#crowd(request.name, request.expected, weightBytes, transports);
    await Promise.all(
      crowd.map(({ name, client, habit }) =>
        this.#run(name, client, habit, (pace) => this.#send(client, request, pace)),
      ),
    );
  }

  /** `created` resolves when the watchers exist, and `ended` when they have all their events. */
  watch(watch: Watch): { created: Promise<unknown>; ended: Promise<unknown> } {
    const all = sum(Array<Tally>(watch.watchers).fill(watch.expected));
    const calls = this.#crowd(watch.name, all, 0, this.#setting.transports).map(
      ({ name, client, habit }) => {
        const created = Promise.withResolvers<void>();
        let isCreated = false;
        const ended = this.#run(name, client, habit, async (pace) => {
          const responses = client.responses(watch.call, () => (isCreated ? pace() : undefined));
          const wasCanceled = await follow(watch, responses, () => {
            isCreated = true;
            created.resolve();
          });
          if (wasCanceled && this.#fits(watch.revisionBytes))
            throw new Error('canceled, although every revision is small');
          return wasCanceled ? 'canceled' : 'complete';
        });
        return { created: Promise.race([created.promise, ended]), ended };
      },
    );
    return {
      created: Promise.all(calls.map(({ created }) => created)),
      ended: Promise.all(calls.map(({ ended }) => ended)),
    };
  }

  /** Makes a change once the watchers exist, and waits until they have its events. */
  async write(change: Change, watches: readonly Watch[]): Promise<void> {
    const live = watches.map((watch) => this.watch(watch));
    const created = Promise.all(live.map((watch) => watch.created));
    await Promise.all([created.then(() => this.#write(change)), ...live.map(({ ended }) => ended)]);
  }

  [Symbol.dispose](): void {
    this.#clients.dispose();
  }

  async #write({ writes }: Change): Promise<void> {
    const client = this.#connect(this.#random.pick(this.#setting.transports));
    await inParallel(writes, this.#random.pick([1, 8]), (write) =>
      this.#run(`${client.transport} ${write.name}`, client, 'fast', async () => {
        const outcome = await this.#send(client, write);
        if (outcome === 'rejected') for (const call of write.fallbacks) await client.unary(call);
        return outcome;
      }),
    );
  }

  #connect(transport: Transport): Client {
    return this.#clients.use(this.#setting.connect(transport));
  }

  /** One client or many. Those that leave cost little time, so there can be more of them. */
  #crowd(name: string, result: Tally, workBytes: number, transports: readonly Transport[]) {
    const random = this.#random;
    const costBytes = Math.max(workBytes, result.valueBytes + result.items * ITEM_BYTES, 1);
    const most = Math.max(1, Math.floor(CROWD_BYTES / costBytes));
    const size = Math.min(random.pick([1, 1, 8, 100]), most);
    const habits = Array.from({ length: size }, () => random.pick<Habit>(['fast', 'stalled']));
    if (random.chance(0.3)) habits.push(...Array<Habit>(Math.min(4 * most, 40)).fill('leaving'));
    const transport = random.pick(transports);
    return habits.map((habit) => ({
      name: `${habit} ${transport} ${name}`,
      client: this.#connect(transport),
      habit,
    }));
  }

  async #run(
    name: string,
    client: Client,
    habit: Habit,
    run: (pace: () => Promise<void> | undefined) => Promise<keyof Outcomes>,
  ): Promise<void> {
    const { outcomes, running, stallMs } = this.#setting;
    const call = { name };
    let stall: Promise<void> | undefined;
    let hasLeft = false;
    const leave = (): void => {
      hasLeft = true;
      client[Symbol.dispose]();
    };
    const pace = (): Promise<void> | undefined => {
      if (habit === 'fast') return undefined;
      return (stall ??= sleep(stallMs).then(habit === 'leaving' ? leave : undefined));
    };
    running.add(call);
    try {
      const outcome = await run(pace);
      outcomes[outcome]++;
    } catch (error) {
      const mayBeEvicted = habit !== 'fast' && stallMs >= EVICTION_MS && isDisconnection(error);
      if (!hasLeft && !mayBeEvicted) throw new Error(name, { cause: error });
      if (!hasLeft) outcomes.disconnected++;
    }
    running.delete(call);
  }

  async #send(
    client: Client,
    { call, expected, weightBytes }: Request,
    pace?: () => Promise<void> | undefined,
  ): Promise<'complete' | 'rejected'> {
    let tally: Tally | undefined;
    try {
      for await (const response of client.responses(call, pace))
        tally = sum([tally ?? NOTHING, count(response)]);
    } catch (error) {
      if (REJECTED.test(String(error)) && !this.#fits(weightBytes)) return 'rejected';
      throw error;
    }
    if (tally === undefined) throw new Error('the stream ended before its response');
    if (isEqual(tally, expected)) return 'complete';
    throw new Error(`received ${textOf(tally)}, expected ${textOf(expected)}`);
  }

  #fits(bytes: number): boolean {
    return bytes <= ALWAYS_FITS * this.#setting.limitBytes;
  }
}

const isDisconnection = (error: unknown): boolean =>
  /ECONNRESET|aborted|socket hang up|no status|stream ended/.test(String(error));
