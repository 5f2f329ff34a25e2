// Read-only transactions. Those with large ranges are served in steps, like plain ranges
// (ranges.ts). All reads use the revision at which the comparisons were evaluated.
import {
  pushAll,
  runToCompletion,
  type HandlerResult,
  type CallContext,
  type Steps,
} from '../../../foundation/base/index.ts';
import { decideReads, executeReadOnlyTxn, headerAt, sizeOfTxn } from '../../apply/index.ts';
import { FEW_KEYS, VERY_FEW_KEYS } from '../../storage/index.ts';
import { TxnResponse, type RequestOp, type TxnRequest } from '../../../foundation/wire/gen/rpc.ts';
import {
  type EncodedMessage,
  Writer,
  delimitedSize,
  encode,
  encodedMessage,
  varintSize,
} from '../../../foundation/wire/index.ts';
import { headerOf, type MemberApi } from '../member-api.ts';
import type { Ranges } from './ranges.ts';
import { keysToRead, readRange } from './read.ts';
import { PIECE_BYTES, type ResponseMemory } from './response-builder.ts';

/** TxnResponse.responses: field 3, length-delimited. */
const RESPONSES_TAG = 26;
/** The fields of ResponseOp: length-delimited. */
const OPERATION_TAGS = { range: 10, deleteRange: 26, txn: 34 } as const;

/**
 * Reads from the local store.
 * @throws EtcdError
 */
export function serveReadTxn(
  member: MemberApi,
  ranges: Ranges,
  request: TxnRequest,
  call: CallContext,
): HandlerResult<TxnResponse | EncodedMessage> {
  const { store, leases } = member;
  const size = sizeOfTxn(store, request, false);
  const compared = keysOfComparisons(member, request);
  const keys = compared > FEW_KEYS ? compared : keysOfRanges(member, request);
  const isSmall = keys <= VERY_FEW_KEYS && size.bufferBytes <= PIECE_BYTES;
  if (!isSmall || call.backpressure?.reserve(size.bufferBytes))
    return ranges.schedule(call, keys, size, (memory) => readInSteps(member, request, memory));
  const response = executeReadOnlyTxn(store, leases, request);
  response.header = headerOf(member);
  return response;
}

function keysOfComparisons({ store }: MemberApi, { compare }: TxnRequest): number {
  let keys = 0;
  for (const { key, rangeEnd } of compare)
    if (rangeEnd.length > 0) keys += store.count(key, rangeEnd);
  return keys;
}

/** 0 if the transaction reads only single keys. */
function keysOfRanges({ store, leases }: MemberApi, request: TxnRequest): number {
  const isMultiKey = (op: RequestOp): boolean => (op.requestRange?.rangeEnd.length ?? 0) > 0;
  if (!request.success.some(isMultiKey) && !request.failure.some(isMultiKey)) return 0;
  const { ranges } = runToCompletion(decideReads(store, leases, request));
  return ranges.reduce((keys, range) => keys + keysToRead(store, range), 0);
}

function* readInSteps(
  member: MemberApi,
  request: TxnRequest,
  memory: ResponseMemory,
): Steps<EncodedMessage> {
  const { store } = member;
  const { revision } = store;
  const { succeeded, ranges } = yield* decideReads(store, member.leases, request);
  const header = headerOf(member, revision);
  const parts = [encode(TxnResponse, { header, succeeded, responses: [] })];
  const results: EncodedMessage[] = [];
  const release = (): void => results.forEach((response) => response.release?.());
  try {
    for (const range of ranges) {
      const pinned = range.revision > 0 ? range : { ...range, revision };
      const response = yield* readRange(store, pinned, headerAt(revision), memory);
      results.push(response);
      parts.push(operationPrefix('range', response.sizeBytes));
      pushAll(parts, response.parts);
      yield;
    }
  } catch (error) {
    release();
    throw error;
  }
  return encodedMessage(parts, release);
}

/** Encodes the tags and lengths that precede one operation's response in a TxnResponse. */
export function operationPrefix(kind: keyof typeof OPERATION_TAGS, sizeBytes: number): Uint8Array {
  const operationBytes = 1 + delimitedSize(sizeBytes);
  const writer = new Writer(new Uint8Array(2 + varintSize(operationBytes) + varintSize(sizeBytes)));
  writer.varint(RESPONSES_TAG);
  writer.varint(operationBytes);
  writer.varint(OPERATION_TAGS[kind]);
  writer.varint(sizeBytes);
  return writer.bytes;
}
