// Writes many keys or revisions quickly, where their order does not matter.
import { KVService } from '../../node/src/foundation/wire/gen/rpc.ts';
import { callOf, type Call, type Client } from '../support/paced-client.ts';
import { inParallel, putOp } from '../support/requests.ts';
import { LARGE_BYTES, keyOf, runsOf, valueOf, type Entry } from './data.ts';

const TXN_KEYS = 2000;
const WORKERS = 3;

/** Keys that differ only in their number. */
export interface Kind {
  readonly name: string;
  readonly keyBytes: number;
  readonly valueBytes: number;
  readonly lease: bigint;
}

/** docs/reference/memory.md#when-memory-runs-low */
export const isLowOnMemory = (error: unknown): boolean => /is low on memory/.test(String(error));

export const entriesOf = (kind: Kind, keys: number, from = 0): Entry[] =>
  Array.from({ length: keys }, (_, at) => ({
    key: keyOf(kind.name, from + at, kind.keyBytes),
    valueBytes: kind.valueBytes,
    lease: kind.lease,
    revision: 0,
  }));

const putting = (entries: readonly Entry[]): Call =>
  callOf(KVService.txn, {
    success: entries.map(({ key, valueBytes, lease }) =>
      putOp({ key, value: valueOf(valueBytes), lease }),
    ),
  });

export async function putAll(client: Client, entries: readonly Entry[], versions = 1) {
  const calls = runsOf(entries, TXN_KEYS, LARGE_BYTES).map(putting);
  const repeated = Array.from({ length: versions }, () => calls).flat();
  await inParallel(repeated, WORKERS, (call) => client.unary(call));
}

/** @returns the keys that were accepted, in order */
export async function addUntilRejected(client: Client, kind: Kind): Promise<Entry[]> {
  const fitting = Math.floor(LARGE_BYTES / (kind.keyBytes + kind.valueBytes));
  const keys = Math.max(1, Math.min(TXN_KEYS, fitting));
  const accepted: Entry[][] = [];
  await untilRejected(async (at) => {
    const entries = entriesOf(kind, keys, at * keys);
    await client.unary(putting(entries));
    accepted[at] = entries;
  });
  return accepted.flat();
}

export async function updateUntilRejected(client: Client, entries: readonly Entry[]) {
  const call = putting(runsOf(entries.slice(0, TXN_KEYS), TXN_KEYS, LARGE_BYTES)[0]!);
  await untilRejected(() => client.unary(call));
}

async function untilRejected(write: (at: number) => Promise<unknown>): Promise<void> {
  let next = 0;
  const work = async (): Promise<void> => {
    try {
      for (;;) await write(next++);
    } catch (error) {
      if (!isLowOnMemory(error)) throw error;
    }
  };
  await Promise.all(Array.from({ length: WORKERS }, work));
}
