// Draws ranges and read-only transactions.
import * as rpc from '../../../node/src/foundation/wire/gen/rpc.ts';
import type { SimRandom } from '../../simulation/world/random.ts';
import type { Client } from '../../support/paced-client.ts';
import { nested, op } from '../../support/requests.ts';
import { END, keyOf, liveNumber, spanOf, wholeOf } from './data.ts';
import { connectAll, crowd, drawClients, items, operationsOf } from './job.ts';
import type { Draw, Scene } from './job.ts';
import { numbers } from './subject.ts';

const { CompareResult, CompareTarget, KVService, SortOrder, SortTarget } = rpc;

const FILTERS = [
  'minModRevision',
  'maxModRevision',
  'minCreateRevision',
  'maxCreateRevision',
] as const;
/** A nested transaction goes through the log, like a write. */
const FORMS = ['Range', 'Range', 'Range', 'Txn', 'nested Txn'] as const;

const namesOf = <T extends object>(values: T) => Object.keys(values) as (keyof T)[];

function drawOptions(random: SimRandom, isArranged: boolean) {
  const isSorted = isArranged && random.chance(0.6);
  return {
    keysOnly: random.chance(0.25),
    countOnly: random.chance(0.1),
    serializable: random.chance(0.3),
    old: random.chance(0.3),
    sort: isSorted ? random.pick(namesOf(SortTarget)) : undefined,
    order: isSorted ? random.pick(['ASCEND', 'DESCEND'] as const) : undefined,
    filter: isArranged && random.chance(0.3) ? random.pick(FILTERS) : undefined,
  };
}

function fieldsOf({ revisions }: Scene, options: ReturnType<typeof drawOptions>) {
  const { keysOnly, countOnly, serializable, old, sort, order, filter } = options;
  const middle = Math.ceil((revisions.empty + revisions.filled) / 2);
  return {
    keysOnly,
    countOnly,
    serializable,
    revision: old ? middle : 0,
    sortTarget: SortTarget[sort ?? 'KEY'],
    sortOrder: SortOrder[order ?? 'NONE'],
    ...(filter && { [filter]: middle }),
  };
}

function read(client: Client, form: (typeof FORMS)[number], ranges: Partial<rpc.RangeRequest>[]) {
  if (form === 'Range') return items(client, KVService.range, ranges[0]!);
  const success = ranges.map((range) => op({ requestRange: rpc.RangeRequest.create(range) }));
  return items(client, KVService.txn, { success: form === 'Txn' ? success : [nested(success)] });
}

const list: Draw = (random) => {
  const form = random.pick(FORMS);
  const options = { form, limit: random.pick([0, 0, 1, 500]), ...drawOptions(random, true) };
  return {
    kind: 'list',
    options,
    effect: 'reads',
    prepare: (scene) => {
      const range = { ...wholeOf(scene.data), ...fieldsOf(scene, options), limit: options.limit };
      return crowd([scene.connect()], 2, (client) => read(client, form, [range]));
    },
  };
};

const stream: Draw = (random) => {
  const options = drawOptions(random, false);
  return {
    kind: 'RangeStream',
    options,
    effect: 'reads',
    needsGrpc: true,
    prepare: (scene) => {
      const range = { ...wholeOf(scene.data), ...fieldsOf(scene, options) };
      return crowd([scene.connect()], 2, (client) => items(client, KVService.rangeStream, range));
    },
  };
};

/** Each page also counts the keys after it. */
const pages: Draw = (random) => {
  const options = { limit: random.pick([500, 2000]), ...drawOptions(random, false) };
  return {
    kind: 'pages',
    options,
    effect: 'reads',
    prepare: (scene) => {
      const { limit } = options;
      const fields = { ...fieldsOf(scene, options), limit };
      return crowd([scene.connect()], Math.ceil(scene.data.keys / limit), (client, at) =>
        read(client, 'Range', [{ ...spanOf(scene.data, at * limit, END), ...fields }]),
      );
    },
  };
};

/** Many requests for single keys, or for a few neighbours. */
const gets: Draw = (random) => {
  const form = random.pick(FORMS);
  const keys = random.pick([1, 1, 10]);
  const ranges = form === 'Range' ? 1 : random.pick([1, 10]);
  const clients = drawClients(random);
  const options = { form, ranges, keys, clients, ...drawOptions(random, keys > 1) };
  return {
    kind: keys === 1 ? 'gets' : 'short ranges',
    options,
    effect: 'reads',
    prepare: (scene) => {
      const { data } = scene;
      const rangeAt = (at: number): Partial<rpc.RangeRequest> => {
        const number = liveNumber(data, at);
        const span =
          keys === 1 ? { key: keyOf(data, number) } : spanOf(data, number, number + keys);
        return { ...span, ...fieldsOf(scene, options) };
      };
      const rangesAt = (at: number) => numbers(ranges).map((n) => rangeAt(at * ranges + n));
      return crowd(connectAll(scene, clients), operationsOf(scene, keys * ranges), (client, at) =>
        read(client, form, rangesAt(at)),
      );
    },
  };
};

/** A comparison of every key, which holds or fails for all of them. */
const comparison: Draw = (random) => {
  const target = random.pick(namesOf(CompareTarget));
  const result = random.pick(['NOT_EQUAL', 'NOT_EQUAL', 'EQUAL'] as const);
  const isNested = random.chance(0.3);
  const operand = {
    VERSION: { version: END },
    CREATE: { createRevision: END },
    MOD: { modRevision: END },
    VALUE: { value: Buffer.from('other') },
    LEASE: { lease: BigInt(END) },
  }[target];
  const fields = { target: CompareTarget[target], result: CompareResult[result], ...operand };
  return {
    kind: 'range comparison',
    options: { target, result, isNested },
    effect: 'reads',
    prepare: (scene) => {
      const compare = [rpc.Compare.create({ ...wholeOf(scene.data), ...fields })];
      const txn = { compare, success: isNested ? [nested([])] : [] };
      return crowd([scene.connect()], 2, (client) => items(client, KVService.txn, txn));
    },
  };
};

export const READS = [list, list, list, list, stream, pages, gets, gets, gets, comparison];
