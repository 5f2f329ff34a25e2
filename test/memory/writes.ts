// Writes the keys, and draws the requests that then delete or overwrite each of them once.
import * as rpc from '../../node/src/foundation/wire/gen/rpc.ts';
import type { SimRandom } from '../simulation/world/random.ts';
import { callOf, type Call, type Client } from '../support/paced-client.ts';
import { TTL_SECONDS, inParallel, nested, op, putOp } from '../support/requests.ts';
import { NOTHING } from '../support/tally.ts';
import { LARGE_BYTES, LEASE, runsOf, spanOf, tallyOf, valueOf, weightOf } from './data.ts';
import type { Entry } from './data.ts';
import type { Request } from './reads.ts';

const { KVService, LeaseService } = rpc;
const TXN_KEYS = 120;
const FORMS = ['DeleteRange', 'Txn', 'nested Txn'] as const;

export interface Write extends Request {
  /** They have the same effect unless the write was applied, and need little memory. */
  readonly fallbacks: readonly Call[];
}

export interface Change {
  readonly name: string;
  readonly isDeletion: boolean;
  /** The size of all new values. */
  readonly valueBytes: number;
  readonly writes: readonly Write[];
}

export async function grantLeases(client: Client, entries: readonly Entry[]): Promise<void> {
  await inParallel([...new Set(entries.map(({ lease }) => lease))], 64, (id) =>
    client.unary(callOf(LeaseService.leaseGrant, { id, ttl: TTL_SECONDS })),
  );
}

/** Sets each entry's revision. */
export async function fill(client: Client, entries: readonly Entry[]): Promise<void> {
  // One at a time, so that a seed always gives the keys the same order of revisions.
  for (const run of runsOf(entries, TXN_KEYS, LARGE_BYTES)) {
    const success = run.map(({ key, valueBytes, lease }) =>
      putOp({ key, value: valueOf(valueBytes), lease }),
    );
    const { header } = await client.unary(callOf(KVService.txn, { success }));
    for (const entry of run) entry.revision = (header as rpc.ResponseHeader).revision;
  }
}

export function drawChange(random: SimRandom, entries: readonly Entry[]): Change {
  const kind = random.pick(['delete', 'delete', 'delete', 'revoke', 'overwrite', 'keep'] as const);
  const prevKv = random.chance(0.6);
  if (kind === 'overwrite' || kind === 'keep') {
    const ignoreValue = kind === 'keep';
    const keys = entries.length < 1000 ? random.pick([1, 20, TXN_KEYS]) : TXN_KEYS;
    const writes = runsOf(entries, keys).map((run) => overwriting(run, prevKv, ignoreValue));
    const valueBytes = ignoreValue ? tallyOf(entries).valueBytes : 0;
    return { name: `${writes.length} × ${writes[0]!.name}`, isDeletion: false, valueBytes, writes };
  }
  const keys = Math.ceil(entries.length / random.pick([1, 1, 8, 500, 500]));
  const form = random.pick(FORMS);
  return deleting(
    kind === 'revoke' && entries.at(-1)!.lease === LEASE
      ? [revocation(entries)]
      : runsOf(entries, keys).map((run) => deletion(run, prevKv, form)),
  );
}

/** Deletes all entries, at once or in parts of any size and form, in any order. */
export function drawEmptying(random: SimRandom, entries: readonly Entry[]): Change {
  if (entries[0]!.lease === LEASE && random.chance(0.6)) return deleting([revocation(entries)]);
  const cuts = Array.from({ length: random.pick([0, 0, 0, 1, 7, 50]) }, () =>
    random.below(entries.length),
  );
  const starts = [...new Set([0, ...cuts])].sort((a, b) => a - b);
  const parts = random.shuffled(starts.map((start, at) => entries.slice(start, starts[at + 1])));
  return deleting(parts.map((part) => deletion(part, random.chance(0.3), random.pick(FORMS))));
}

const deleting = (writes: readonly Write[]): Change => ({
  name: `${writes.length} × ${writes[0]!.name}`,
  isDeletion: true,
  valueBytes: 0,
  writes,
});

function deletion(entries: readonly Entry[], prevKv: boolean, form: string): Write {
  const { range } = spanOf(entries);
  const request = rpc.DeleteRangeRequest.create({ ...range, prevKv });
  const success = [op({ requestDeleteRange: request })];
  return {
    name: `${form} that deletes ${entries.length} keys${prevKv ? ' with prev_kv' : ''}`,
    call:
      form === 'DeleteRange'
        ? callOf(KVService.deleteRange, request)
        : callOf(KVService.txn, { success: form === 'Txn' ? success : [nested(success)] }),
    fallbacks: [callOf(KVService.deleteRange, range)],
    expected: prevKv ? tallyOf(entries) : NOTHING,
    weightBytes: weightOf(entries),
  };
}

const revocation = (entries: readonly Entry[]): Write => ({
  ...deletion(entries, false, 'LeaseRevoke'),
  call: callOf(LeaseService.leaseRevoke, { id: LEASE }),
});

function overwriting(entries: readonly Entry[], prevKv: boolean, ignoreValue: boolean): Write {
  const { key } = entries[0]!;
  const options = { prevKv, ignoreValue };
  const success = entries.map((entry) => putOp({ key: entry.key, ...options }));
  const again = (run: readonly Entry[]): Call => {
    const isUnchanged = { key: run[0]!.key, target: rpc.CompareTarget.VERSION, version: 1 };
    return callOf(KVService.txn, {
      compare: [rpc.Compare.create(isUnchanged)],
      success: run.map((entry) => putOp({ key: entry.key, ignoreValue })),
    });
  };
  return {
    name: `Put of ${entries.length} keys ${JSON.stringify(options)}`,
    call:
      entries.length === 1
        ? callOf(KVService.put, { key, ...options })
        : callOf(KVService.txn, { success }),
    // A put that keeps its value reads it, even without prev_kv.
    fallbacks: runsOf(entries, TXN_KEYS, ignoreValue ? LARGE_BYTES : Infinity).map(again),
    expected: prevKv ? tallyOf(entries) : NOTHING,
    weightBytes: weightOf(entries),
  };
}
