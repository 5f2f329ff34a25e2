// What a workload is, and the parts that many workloads share.
import type { Method } from '../../../node/src/foundation/wire/index.ts';
import type { SimRandom } from '../../simulation/world/random.ts';
import { callOf, type Client } from '../../support/paced-client.ts';
import type { Message } from '../../support/tally.ts';
import type { Data } from './data.ts';
import { numbers, type Subject } from './subject.ts';

/** One server with the data at one size. */
export interface Scene {
  readonly data: Data;
  readonly size: number;
  readonly revisions: Subject['revisions'];
  /** A new connection over the shape's transport, which is closed after the measurement. */
  connect(as?: 'root' | 'user', transport?: 'grpc'): Client;
}

/** @returns how many keys or events it received, which must be the same from both servers */
export type Work = () => Promise<number>;

/** In the order in which the jobs on the same data run. */
export const EFFECTS = ['reads', 'writes', 'destroys'] as const;

/** Work that is at most linear in the size. */
export interface Job {
  readonly kind: string;
  /** What was drawn, for the report. */
  readonly options: object;
  readonly effect: (typeof EFFECTS)[number];
  readonly needsGrpc?: boolean;
  /** Only the work that it returns is measured. */
  readonly prepare: (scene: Scene) => Work | Promise<Work>;
}

/** @returns undefined if the job makes no sense on that data, which is of the smaller size */
export type Draw = (random: SimRandom, data: Data) => Job | undefined;

export const drawClients = (random: SimRandom): number => random.pick([1, 10, 50]);

export const total = (counts: readonly number[]): number => counts.reduce((a, b) => a + b, 0);

/** Makes a call, and counts the items in all its responses. */
export async function items<Req>(
  client: Client,
  method: Method<Req, unknown>,
  ...requests: Partial<Req>[]
): Promise<number> {
  let sum = 0;
  for await (const response of client.responses(callOf(method, ...requests)))
    sum += itemsIn(response);
  return sum;
}

/** Keys and leases, in a decoded message or its JSON. It does not visit them. */
function itemsIn(message: Message): number {
  let sum = 0;
  for (const [name, value] of Object.entries(message)) {
    if (/^prev_?kv$/i.test(name)) sum += Number(value !== undefined);
    else if (/(kvs|keys|leases)$/i.test(name)) sum += (value as unknown[]).length;
    else if (name === 'responses') sum += total((value as Message[]).map(itemsIn));
    else if (/response/i.test(name) && value !== undefined) sum += itemsIn(value as Message);
  }
  return sum;
}

/** The number of small operations in a job, each of which carries this many values. */
export function operationsOf({ data, size }: Scene, values = 1): number {
  const valuesBytes = values * (data.prefixBytes + data.valueBytes);
  return size * Math.ceil(Math.min(40, 400 / values, 500_000 / valuesBytes));
}

/** Shares the operations among clients, which have a connection each. */
export function crowd(
  clients: readonly Client[],
  operations: number,
  operate: (client: Client, at: number) => Promise<number>,
): Work {
  return async () => {
    const queue = numbers(operations).values();
    const work = async (client: Client): Promise<number> => {
      let sum = 0;
      for (const at of queue) sum += await operate(client, at);
      return sum;
    };
    return total(await Promise.all(clients.map(work)));
  };
}

export const connectAll = (scene: Scene, clients: number, as?: 'root'): Client[] =>
  numbers(clients).map(() => scene.connect(as));
