// The steps of a scenario, and what must hold during and after each of them.
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually } from '../../node/src/foundation/platform/testing/waiting.ts';
import { CALL_BYTES } from '../../node/src/store/rpc/memory/account.ts';
import { KVService } from '../../node/src/foundation/wire/gen/rpc.ts';
import type { SimRandom } from '../simulation/world/random.ts';
import { callOf, within, type Client } from '../support/paced-client.ts';
import { count } from '../support/tally.ts';
import { TRANSPORTS } from '../support/transports.ts';
import { isLowOnMemory } from './bulk.ts';
import { MIB } from './data.ts';
import { Round, type Setting } from './round.ts';
import type { Site } from './site.ts';

/** Only a step with a call that hangs takes this long. */
const STEP_TIMEOUT_MS = 600_000;
const IDLE_TIMEOUT_MS = 60_000;
const IDLE_GAUGES = [
  // The request for the metrics holds this much.
  `binnacle_connections_held_bytes ${CALL_BYTES}`,
  'binnacle_connections_waiting 0',
  'etcd_debugging_mvcc_watcher_total 0',
  'etcd_debugging_mvcc_pending_events_total 0',
];
const BYSTANDER = Buffer.from('bystander');

export interface Task {
  readonly name: string;
  /** @returns the task itself, so that two tasks can start at the same moment */
  readonly prepare: (steps: Steps) => Promise<() => Promise<unknown>>;
}

export class Steps {
  readonly site: Site;
  readonly setting: Setting;
  readonly #started: { readonly name: string; readonly atMs: number }[] = [];

  constructor(site: Site) {
    const { scenario, limitBytes, stallMs } = site.plan;
    this.site = site;
    this.setting = {
      connect: (transport) => site.connect(transport),
      // As JSON, the keys of a large member that is full are longer than any string.
      transports: scenario === 'full' && limitBytes > 512 * MIB ? ['grpc'] : TRANSPORTS,
      limitBytes,
      stallMs,
      outcomes: { complete: 0, rejected: 0, canceled: 0, disconnected: 0 },
      running: new Set(),
    };
  }

  /** The steps so far, with their durations. */
  get trail(): string {
    const steps = this.#started.map(({ name, atMs }, at) => {
      const endMs = this.#started[at + 1]?.atMs ?? performance.now();
      return `${name} (${Math.round((endMs - atMs) / 1000)} s)`;
    });
    return steps.join('; ');
  }

  /** A step in which the members may be down. */
  unattended<T>(name: string, body: () => Promise<T>): Promise<T> {
    this.#started.push({ name, atMs: performance.now() });
    return within(STEP_TIMEOUT_MS, name, body());
  }

  /** A step in which every small request of a bystander must succeed. */
  run<T>(name: string, body: () => Promise<T>): Promise<T> {
    return this.unattended(name, async () => {
      using client = this.site.connect();
      await this.#putBystander(client);
      return await alongside(body(), (isOver) => this.#standBy(client, isOver));
    });
  }

  /** A step after which the members must hold nothing for its clients, who stay connected. */
  async round(name: string, random: SimRandom, body: (round: Round) => Promise<unknown>) {
    using round = new Round(random, this.setting);
    await this.run(name, () => body(round));
    await this.untilIdle();
  }

  /** Every member must start within its limit, and have the keys that there were before. */
  restart(random: SimRandom): Promise<void> {
    const { site } = this;
    const signal = random.pick(['SIGKILL', 'SIGKILL', 'SIGTERM'] as const);
    return this.unattended(`restart after ${signal}`, async () => {
      const keys = await this.countKeys('');
      await site.restart(signal);
      await this.expectKeys('', keys);
    });
  }

  async countKeys(prefix: string, member = this.site.entry): Promise<number> {
    const range = { key: Buffer.from(`${prefix}\0`), rangeEnd: Buffer.from(`${prefix}~`) };
    return (await this.site.call(KVService.range, { ...range, countOnly: true }, member)).count;
  }

  async expectKeys(prefix: string, expected: number): Promise<void> {
    for (const member of this.site.cluster.members) {
      const keys = await this.countKeys(prefix, member);
      if (keys !== expected) throw new Error(`${member.name} has ${keys} keys, not ${expected}`);
    }
  }

  async #putBystander(client: Client): Promise<void> {
    const put = callOf(KVService.put, { key: BYSTANDER, value: BYSTANDER });
    await client.unary(put).catch((error: unknown) => {
      if (this.site.plan.scenario !== 'full' || !isLowOnMemory(error)) throw error;
    });
  }

  async #standBy(client: Client, isOver: () => boolean): Promise<void> {
    try {
      for (; !isOver(); await sleep(50)) {
        await this.#putBystander(client);
        const found = count(await client.unary(callOf(KVService.range, { key: BYSTANDER })));
        if (found.valueBytes !== BYSTANDER.length) throw new Error('its key is missing');
      }
    } catch (error) {
      throw new Error('the bystander failed', { cause: error });
    }
  }

  async untilIdle(): Promise<void> {
    for (const member of this.site.cluster.members) {
      let missing = IDLE_GAUGES;
      const isIdle = async (): Promise<boolean> => {
        const lines = await this.site.metricsOf(member);
        missing = IDLE_GAUGES.filter((line) => !lines.includes(line));
        return missing.length === 0;
      };
      await eventually('an idle budget', isIdle, IDLE_TIMEOUT_MS).catch(() => {
        throw new Error(`the metrics of ${member.name} did not return to: ${missing.join(', ')}`);
      });
    }
  }
}

/** Runs a loop until the work has ended. Either of them can fail the result. */
export async function alongside<T>(
  work: Promise<T>,
  loop: (isOver: () => boolean) => Promise<unknown>,
): Promise<T> {
  let isOver = false;
  const [result] = await Promise.all([work.finally(() => (isOver = true)), loop(() => isOver)]);
  return result;
}
