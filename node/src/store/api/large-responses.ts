// Encodes write responses with many keys in steps, so that other requests are served in between.
// This relies on protobuf merging concatenated messages and appending their repeated fields.
import { LARGE_KEYS, type AppliedRange, type Deletion } from '../apply/index.ts';
import {
  SLICE_MS,
  runInSlices,
  type HandlerResult,
  type Clock,
  type Steps,
} from '../../foundation/base/index.ts';
import {
  DeleteRangeResponse,
  RangeResponse,
  TxnResponse,
  type ResponseOp,
} from '../../foundation/wire/gen/rpc.ts';
import { encode, encodedMessage, type EncodedMessage } from '../../foundation/wire/index.ts';
import { operationPrefix } from './range/read-txn.ts';

/** Returns a small response unchanged. */
export function encodeLargeTxn(
  response: TxnResponse,
  clock: Clock,
): HandlerResult<TxnResponse | EncodedMessage> {
  if (keysOfTxn(response) < LARGE_KEYS) return response;
  return runInSlices(partsOfTxn(response), clock, SLICE_MS).then(encodedMessage);
}

/** Returns a small response unchanged. */
export function encodeLargeDeletion(response: Deletion): DeleteRangeResponse | EncodedMessage {
  if (keysOfDeletion(response) < LARGE_KEYS) return response;
  return encodedMessage(partsOfDeletion(response));
}

/** A response with encoded keys always counts as large, because the codec would omit them. */
function keysOfDeletion({ prevKvs, encodedPrevKvs }: Deletion): number {
  return encodedPrevKvs === undefined ? prevKvs.length : Infinity;
}

function keysOfRange({ kvs, encodedKvs }: AppliedRange): number {
  return encodedKvs === undefined ? kvs.length : Infinity;
}

function keysOfTxn({ responses }: TxnResponse): number {
  let keys = 0;
  for (const { responseRange, responseDeleteRange, responseTxn } of responses) {
    if (responseRange !== undefined) keys += keysOfRange(responseRange);
    else if (responseDeleteRange !== undefined) keys += keysOfDeletion(responseDeleteRange);
    else if (responseTxn !== undefined) keys += keysOfTxn(responseTxn);
  }
  return keys;
}

function* partsOfTxn({ header, succeeded, responses }: TxnResponse): Steps<Uint8Array[]> {
  const parts = [encode(TxnResponse, { header, succeeded, responses: [] })];
  for (const operation of responses) {
    for (const part of yield* partsOfOperation(operation)) parts.push(part);
    yield;
  }
  return parts;
}

function* partsOfOperation(operation: ResponseOp): Steps<Uint8Array[]> {
  const { responseRange, responseDeleteRange, responseTxn } = operation;
  if (responseRange !== undefined) return framed('range', partsOfRange(responseRange));
  if (responseDeleteRange !== undefined)
    return framed('deleteRange', partsOfDeletion(responseDeleteRange));
  if (responseTxn !== undefined) return framed('txn', yield* partsOfTxn(responseTxn));
  return [encode(TxnResponse, TxnResponse.create({ responses: [operation] }))];
}

function partsOfRange({ header, kvs, encodedKvs = [], more, count }: AppliedRange): Uint8Array[] {
  return [
    encode(RangeResponse, RangeResponse.create({ header, kvs })),
    ...encodedKvs,
    encode(RangeResponse, RangeResponse.create({ more, count })),
  ];
}

function partsOfDeletion({ encodedPrevKvs = [], ...decoded }: Deletion): Uint8Array[] {
  return [encode(DeleteRangeResponse, decoded), ...encodedPrevKvs];
}

function framed(kind: 'range' | 'deleteRange' | 'txn', parts: Uint8Array[]): Uint8Array[] {
  const sizeBytes = parts.reduce((sum, { length }) => sum + length, 0);
  return [operationPrefix(kind, sizeBytes), ...parts];
}
