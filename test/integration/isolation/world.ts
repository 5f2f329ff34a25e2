// The real transport and services on an in-memory store, with clients on simulated links.
import type { Socket } from 'node:net';
import { setImmediate as nextIteration } from 'node:timers/promises';
import { kvService, watchService } from '../../../node/src/store/api/index.ts';
import { FakeMember } from '../../../node/src/store/api/testing/fake-member.ts';
import { SILENT_LOGGER } from '../../../node/src/foundation/base/index.ts';
import { randomFrom } from '../../../node/src/operations/reconcile/testing/random.ts';
// The server loads it on first use, which would take an unknown number of ticks.
import '../../../node/src/store/rpc/gateway/gateway.ts';
import { RpcServer } from '../../../node/src/store/rpc/index.ts';
import { PROTOCOLS, type Call, type Client, type Protocol } from './clients.ts';
import { Link } from './link.ts';

export const BUDGET_BYTES = 16 * 1024 * 1024;
/** Bytes for each tick of one second. */
export const RATES = { fast: 50_000_000, slow: 50_000 };
export const VALUE_BYTES = 50_000;

const prefix = (name: string) => ({ key: btoa(`${name}/`), range_end: btoa(`${name}0`) });
const values = (bytes: number) => ({ ...prefix('list'), limit: Math.ceil(bytes / VALUE_BYTES) });
const put = (key: string, bytes: number) => ({ key: btoa(key), value: btoa('v'.repeat(bytes)) });

/** Each moves about `bytes`. */
export const REQUESTS = {
  list: (bytes) => ({ method: 'Range', json: values(bytes) }),
  // Its first values are far above the average, so its size is underestimated.
  skewedList: (bytes) => ({ method: 'Range', json: { ...values(bytes), range_end: btoa('u') } }),
  tinyList: () => ({ method: 'Range', json: { ...prefix('tiny'), limit: 20 } }),
  readTxn: (bytes) => ({ method: 'Txn', json: { success: [{ request_range: values(bytes) }] } }),
  put: (bytes, key) => ({ method: 'Put', key, json: put(key, bytes) }),
  writeTxn: (bytes, key) => ({
    method: 'Txn',
    key,
    json: { success: [{ request_put: put(key, bytes / 10) }, { request_range: values(bytes) }] },
  }),
  // Its result grows with each one that is applied while it waits.
  growingTxn: (bytes, key) => ({
    method: 'Txn',
    key,
    json: { success: [{ request_put: put(key, bytes) }, { request_range: prefix('written') }] },
  }),
  watch: () => ({ method: 'Watch', json: { create_request: { key: btoa('event') } } }),
} satisfies Record<string, (bytes: number, key: string) => Omit<Call, 'receivedBytes'>>;

export type Kind = keyof typeof REQUESTS;

export class World {
  readonly member: FakeMember;
  readonly server: RpcServer;
  readonly random: () => number;
  readonly clients: Client[] = [];
  readonly calls: Call[] = [];
  peakBytes = 0;

  static async start(seed: number, budgetBytes = BUDGET_BYTES): Promise<World> {
    const member = await FakeMember.start();
    for (let i = 0; i < 200; i++) await member.put(`list/${i}`, 'v'.repeat(VALUE_BYTES));
    for (let i = 0; i < 2000; i++) await member.put(`tiny/${i}`, 'v');
    return new World(member, seed, budgetBytes);
  }

  private constructor(member: FakeMember, seed: number, budgetBytes: number) {
    const { api, clock } = member;
    this.member = member;
    this.random = randomFrom(seed);
    // A commit takes time, in which other writes are admitted.
    const { submit } = api;
    api.submit = (request, outcome) => {
      const copy = structuredClone(request);
      clock.after(0, () => submit(copy, outcome));
    };
    this.server = new RpcServer({
      clock,
      logger: SILENT_LOGGER,
      servesJson: true,
      maxRequestBytes: api.maxRequestBytes,
      heldBytes: budgetBytes,
      readSendQueues: async (sockets) =>
        new Map(sockets.map((one) => [one, (one as unknown as Link).sendQueueBytes])),
    });
    this.server.register([...kvService(api), ...watchService(api, member.streaming)]);
  }

  pick<const T>(...all: T[]): T {
    return all[Math.floor(this.random() * all.length)]!;
  }

  connect(protocol: Protocol, rateBytes: number, host = this.clients.length + 1): Client {
    const link = new Link(host, this.clients.length, rateBytes);
    const client = new PROTOCOLS[protocol](link, this.random);
    link.on('close', () => client.calls.forEach((call) => (call.outcome ??= 'disconnected')));
    this.server['accepted'](link as unknown as Socket, {});
    this.clients.push(client);
    return client;
  }

  call(client: Client, kind: Kind, bytes = 0): Call {
    const call = { ...REQUESTS[kind](bytes, `written/${this.calls.length}`), receivedBytes: 0 };
    this.calls.push(call);
    client.calls.push(call);
    client.start(call);
    return call;
  }

  isApplied({ key = '' }: Call): boolean {
    return this.member.store.count(Buffer.from(key), undefined) === 1;
  }

  /** Lets one second pass. */
  async tick(): Promise<void> {
    for (const client of this.clients) client.startTick();
    for (let quiet = 0; quiet < 6; quiet++) {
      for (const client of this.clients) {
        if (client.link.destroyed || client.link.rateBytes === 0) continue;
        if (client.link.transfer()) quiet = 0;
        client.step();
      }
      this.member.clock.advance(0);
      await nextIteration();
      this.peakBytes = Math.max(this.peakBytes, this.server.heldBytes);
    }
    this.member.clock.advance(1000);
  }

  /** Gives up after `ticks`, and leaves the verdict to the caller. */
  async finish(calls: readonly Call[], ticks = 2000): Promise<(string | undefined)[]> {
    for (let i = 0; i < ticks && calls.some(({ outcome }) => !outcome); i++) await this.tick();
    return [...new Set(calls.map(({ outcome }) => outcome))];
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.server.close({ graceMs: 0 });
  }
}
