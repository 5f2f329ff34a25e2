// Draws the requests that return many keys and leave the data as it is.
import * as rpc from '../../node/src/foundation/wire/gen/rpc.ts';
import { ElectionService } from '../../node/src/foundation/wire/gen/v3election.ts';
import type { SimRandom } from '../simulation/world/random.ts';
import { callOf, type Call } from '../support/paced-client.ts';
import { nested, op, putOp } from '../support/requests.ts';
import { NOTHING, sum, type Tally } from '../support/tally.ts';
import { LARGE_BYTES, LEASE, NAME, resultOf, spanOf, tallyOf, valueOf, weightOf } from './data.ts';
import type { Entry, Span } from './data.ts';

const { KVService, LeaseService, MaintenanceService, SortOrder, SortTarget } = rpc;

export interface Request {
  readonly name: string;
  readonly call: Call;
  readonly expected: Tally;
  /** The size of the keys that it covers. Only a heavy request may be rejected. */
  readonly weightBytes: number;
}

export interface Stored {
  readonly entries: readonly Entry[];
  /** The revision at which the store has these entries, or 0 while it is the current one. */
  readonly revision: number;
}

type Draw = (random: SimRandom, stored: Stored) => Request;

/** Often all keys, and otherwise a part at the start or anywhere. */
function drawSpan(random: SimRandom, entries: readonly Entry[]): Span {
  const length = Math.ceil(entries.length / random.pick([1, 1, 1, 3, 10, 50, entries.length]));
  const from = random.chance(0.5) ? 0 : random.below(entries.length - length + 1);
  return spanOf(entries.slice(from, from + length));
}

function drawRange(random: SimRandom, { entries: all, revision }: Stored, isStream = false) {
  const { entries, range } = drawSpan(random, all);
  const options: Partial<rpc.RangeRequest> = {};
  if (random.chance(0.4)) options.limit = random.pick([1, 50, 500, 10_000]);
  if (random.chance(0.5)) {
    options.sortTarget = random.pick(Object.values(SortTarget));
    if (!isStream) options.sortOrder = random.pick(Object.values(SortOrder));
  }
  if (!isStream && random.chance(0.2))
    options[random.pick(['minModRevision', 'maxCreateRevision'] as const)] =
      random.pick(entries).revision;
  if (random.chance(0.2))
    options[random.pick(['keysOnly', 'keysOnly', 'countOnly'] as const)] = true;
  if (random.chance(0.3)) options.serializable = true;
  const request = rpc.RangeRequest.create({ ...range, ...options, revision });
  if (entries.length === 1) request.rangeEnd = Buffer.alloc(0);
  return {
    request,
    name: `${entries.length} keys ${JSON.stringify(options)}`,
    expected: resultOf(entries, request),
    weightBytes: weightOf(entries),
  };
}

const range: Draw = (random, stored) => {
  const { request, name, ...result } = drawRange(random, stored);
  return { ...result, name: `Range of ${name}`, call: callOf(KVService.range, request) };
};

const rangeStream: Draw = (random, stored) => {
  const { request, name, ...result } = drawRange(random, stored, true);
  const call = callOf(KVService.rangeStream, request);
  return { ...result, name: `RangeStream of ${name}`, call };
};

/** A nested transaction counts as a write, so the member reads its ranges while it applies it. */
const txn: Draw = (random, stored) => {
  const { request, name, expected, weightBytes } = drawRange(random, stored);
  const times = random.pick([1, 1, 3, expected.items > 100 ? 1 : 100]);
  const reads = Array.from({ length: times }, () => op({ requestRange: request }));
  const [kind, success] = random.pick([
    ['read-only', reads],
    ['nested', [nested(reads)]],
    ['writing', [putOp({ key: Buffer.from('written') }), ...reads]],
  ] as const);
  return {
    name: `${kind} Txn with ${times} ranges of ${name}`,
    call: callOf(KVService.txn, { success: [...success] }),
    expected: sum(reads.map(() => expected)),
    weightBytes: times * weightBytes,
  };
};

const txnOfOwnWrite: Draw = (random) => {
  const key = Buffer.from(`own/${random.uint32()}`);
  const side = random.pick([3, 8, 30]);
  const read = op({ requestRange: rpc.RangeRequest.create({ key }) });
  const reads = Array<rpc.RequestOp>(side).fill(nested(Array<rpc.RequestOp>(side).fill(read)));
  const success = [putOp({ key, value: valueOf(LARGE_BYTES) }), ...reads];
  return {
    name: `Txn that reads its own write ${side ** 2} times`,
    call: callOf(KVService.txn, { success }),
    expected: { items: side ** 2, valueBytes: side ** 2 * LARGE_BYTES },
    weightBytes: side ** 2 * LARGE_BYTES,
  };
};

const comparison: Draw = (random, { entries: all }) => {
  const { entries, range: keys } = drawSpan(random, all);
  const [name, target] = random.pick(Object.entries(rpc.CompareTarget));
  const compare = [rpc.Compare.create({ ...keys, target, result: rpc.CompareResult.NOT_EQUAL })];
  const success = random.chance(0.5) ? [] : [putOp({ key: Buffer.from('written') })];
  return {
    name: `Txn with ${success.length} writes that compares the ${name} of ${entries.length} keys`,
    call: callOf(KVService.txn, { compare, success }),
    expected: NOTHING,
    weightBytes: weightOf(entries),
  };
};

const leaseQuery: Draw = (random, { entries }) => {
  const leased = entries.filter(({ lease }) => lease === LEASE);
  const isList = random.chance(leased.length === 1 ? 0.9 : 0.1);
  const items = isList ? entries.length - leased.length + 1 : leased.length;
  return {
    name: isList ? 'LeaseLeases' : 'LeaseTimeToLive with keys',
    call: isList
      ? callOf(LeaseService.leaseLeases, {})
      : callOf(LeaseService.leaseTimeToLive, { id: LEASE, keys: true }),
    expected: { items, valueBytes: 0 },
    weightBytes: items * (500 + entries[0]!.key.length),
  };
};

/** The keys are the candidates of an election. */
const leader: Draw = (_, { entries }) => ({
  name: 'Leader',
  call: callOf(ElectionService.leader, { name: NAME }),
  expected: tallyOf([entries.reduce((a, b) => (b.revision < a.revision ? b : a))]),
  weightBytes: 0,
});

const maintenance: Draw = (random, { entries }) => {
  const [name, call] = random.pick([
    ['Snapshot', callOf(MaintenanceService.snapshot, {})],
    ['HashKV', callOf(MaintenanceService.hashKV, {})],
  ] as const);
  return { name, call, expected: NOTHING, weightBytes: weightOf(entries) };
};

const AT_ANY_REVISION = [range, range, range, rangeStream, txn, txn, txn];
const OF_CURRENT_KEYS = [comparison, comparison, txnOfOwnWrite, leaseQuery, leader, maintenance];

export function drawRead(random: SimRandom, stored: Stored): Request {
  const draws = stored.revision > 0 ? AT_ANY_REVISION : [...AT_ANY_REVISION, ...OF_CURRENT_KEYS];
  return random.pick(draws)(random, stored);
}
