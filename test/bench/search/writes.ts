// Draws puts, transactions and deletions, with and without watchers.
import * as rpc from '../../../node/src/foundation/wire/gen/rpc.ts';
import { nested, op, putOp } from '../../support/requests.ts';
import { keyOf, leaseOf, liveKeys, liveNumber, spanOf, valueOf } from './data.ts';
import { connectAll, crowd, drawClients, items, operationsOf, type Draw } from './job.ts';
import { numbers } from './subject.ts';
import { drawAudience, watched } from './watches.ts';

const { CompareResult, CompareTarget, KVService, LeaseService } = rpc;

const puts: Draw = (random, small) => {
  const form = random.pick(['Put', 'Put', 'guarded Txn', 'batch'] as const);
  const keys = form !== 'batch' ? 1 : small.valueBytes > 10_000 ? 3 : 20;
  const target = random.pick(['new', 'existing', keys === 1 ? 'one key' : 'new'] as const);
  const flags = {
    prevKv: target !== 'new' && random.chance(0.4),
    ignoreValue: target !== 'new' && random.chance(0.2),
    ignoreLease: target !== 'new' && random.chance(0.2),
  };
  const clients = drawClients(random);
  const audience = drawAudience(random, small);
  return {
    kind: 'puts',
    options: { form, target, clients, ...flags, ...audience },
    effect: 'writes',
    prepare: (scene) => {
      const { data } = scene;
      const putAt = (at: number): Partial<rpc.PutRequest> => {
        const number = target === 'new' ? data.keys + at : liveNumber(data, at);
        return {
          ...flags,
          key: keyOf(data, target === 'one key' ? data.deleted : number),
          ...(!flags.ignoreValue && { value: valueOf(data, at) }),
          ...(!flags.ignoreLease && { lease: leaseOf(data, number) }),
        };
      };
      const operations = operationsOf(scene, keys);
      const work = crowd(connectAll(scene, clients), operations, (client, at) => {
        if (form === 'Put') return items(client, KVService.put, putAt(at));
        const success = numbers(keys).map((n) => putOp(putAt(at * keys + n)));
        const guard = { target: CompareTarget.MOD, result: CompareResult.GREATER, modRevision: -1 };
        const compare = [rpc.Compare.create({ key: putAt(at).key!, ...guard })];
        return items(client, KVService.txn, { success, ...(form !== 'batch' && { compare }) });
      });
      return watched(scene, audience, operations * keys, work);
    },
  };
};

/** Deletes all keys at once, or many single keys. */
const deletion: Draw = (random, small) => {
  const form = random.pick(['DeleteRange', 'DeleteRange', 'Txn', 'nested Txn'] as const);
  const isWhole = random.chance(0.65);
  const prevKv = random.chance(0.4);
  const clients = isWhole ? 1 : drawClients(random);
  const audience = drawAudience(random, small);
  return {
    kind: isWhole ? 'delete all' : 'deletes',
    options: { form, clients, prevKv, ...audience },
    effect: 'destroys',
    prepare: (scene) => {
      const { data } = scene;
      const keys = Math.min(liveKeys(data), isWhole ? Infinity : operationsOf(scene));
      const work = crowd(connectAll(scene, clients), isWhole ? 1 : keys, (client, at) => {
        const one = { key: keyOf(data, liveNumber(data, at)) };
        const request = { ...(isWhole ? spanOf(data, 0, data.keys) : one), prevKv };
        if (form === 'DeleteRange') return items(client, KVService.deleteRange, request);
        const ops = [op({ requestDeleteRange: rpc.DeleteRangeRequest.create(request) })];
        return items(client, KVService.txn, { success: form === 'Txn' ? ops : [nested(ops)] });
      });
      return watched(scene, audience, keys, work);
    },
  };
};

const revocation: Draw = (random, small) => {
  if (small.leases === 0) return undefined;
  const clients = drawClients(random);
  const audience = drawAudience(random, small);
  return {
    kind: 'LeaseRevoke',
    options: { clients, ...audience },
    effect: 'destroys',
    prepare: (scene) => {
      const { data } = scene;
      const revoked = Math.min(data.leases, operationsOf(scene));
      const work = crowd(connectAll(scene, Math.min(clients, revoked)), revoked, (client, at) =>
        items(client, LeaseService.leaseRevoke, { id: leaseOf(data, at) }),
      );
      return watched(scene, audience, (revoked * data.keys) / data.leases, work);
    },
  };
};

export const WRITES = [puts, puts, puts, puts, deletion, deletion, revocation];
