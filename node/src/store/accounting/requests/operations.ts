// The keys that each API method reads and writes.
import { EMPTY_BYTES, bytesFromLatin1, latin1FromBytes } from '../../../foundation/base/index.ts';
import { waiterKey } from '../../api/index.ts';
import {
  compareOperation,
  deleteOperation,
  getOperation,
  putOperation,
  txnOperations,
  type KeyOperation,
} from '../../apply/index.ts';
import {
  DeleteRangeRequest,
  PutRequest,
  type RangeRequest,
  type TxnRequest,
  type WatchRequest,
} from '../../../foundation/wire/gen/rpc.ts';
import type {
  CampaignRequest,
  LeaderRequest,
  ProclaimRequest,
  ResignRequest,
} from '../../../foundation/wire/gen/v3election.ts';
import type { LockRequest, UnlockRequest } from '../../../foundation/wire/gen/v3lock.ts';

type Reduce = (message: never) => KeyOperation[];

/**
 * Keyed by verb. Methods without keys are absent, including LeaseRevoke (see
 * ClientRequest.revokedLease).
 */
const OPERATIONS: Readonly<Record<string, Reduce>> = {
  get: (message: RangeRequest) => [getOperation(message)],
  put: (message: PutRequest) => [putOperation(message)],
  delete: (message: DeleteRangeRequest) => [deleteOperation(message)],
  txn: (message: TxnRequest) => txnOperations(message),
  watch: ({ createRequest }: WatchRequest) => (createRequest ? [getOperation(createRequest)] : []),
  lock: ({ name, lease }: LockRequest) => enqueue(name, lease, EMPTY_BYTES),
  unlock: ({ key }: UnlockRequest) => [deleteKey(key)],
  campaign: ({ name, lease, value }: CampaignRequest) => enqueue(name, lease, value),
  leader: ({ name }: LeaderRequest) => [readQueue(name)],
  observe: ({ name }: LeaderRequest) => [readQueue(name)],
  proclaim: ({ leader, value }: ProclaimRequest) => {
    if (leader === undefined) return [];
    const { key, lease } = leader;
    return [compareKey(key), putOperation(PutRequest.create({ key, value, lease }))];
  },
  resign: ({ leader }: ResignRequest) =>
    leader ? [compareKey(leader.key), deleteKey(leader.key)] : [],
};

/** Returns undefined for a method without keys. */
export function reducerOf(verb: string): ((message: unknown) => KeyOperation[]) | undefined {
  // A method is only called with the message that its own codec decodes.
  return OPERATIONS[verb] as ((message: unknown) => KeyOperation[]) | undefined;
}

const compareKey = (key: Uint8Array): KeyOperation =>
  compareOperation({ key, rangeEnd: EMPTY_BYTES });

const deleteKey = (key: Uint8Array): KeyOperation =>
  deleteOperation(DeleteRangeRequest.create({ key }));

/** Clients wait for a lock or an election with keys under `name/`. */
function readQueue(name: Uint8Array): KeyOperation {
  const text = latin1FromBytes(name);
  return getOperation({ key: bytesFromLatin1(`${text}/`), rangeEnd: bytesFromLatin1(`${text}0`) });
}

/**
 * The key is named after the lease. If the server has yet to grant one, it could be any key in the
 * queue, so the put covers the whole range.
 */
function enqueue(name: Uint8Array, lease: bigint, value: Uint8Array): KeyOperation[] {
  const queue = readQueue(name);
  const key = bytesFromLatin1(waiterKey(latin1FromBytes(queue.key), lease));
  const put = putOperation(PutRequest.create({ key, value, lease }));
  return [queue, lease === 0n ? { ...put, key: queue.key, rangeEnd: queue.rangeEnd } : put];
}
