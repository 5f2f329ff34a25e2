// Read-only transactions. Those with large ranges are served in steps, like plain ranges
// (ranges.ts). All reads use the revision at which the comparisons were evaluated.
import {
  pushAll,
  type HandlerResult,
  type CallContext,
  type MemoryPool,
  type Steps,
} from '../../base/index.ts';
import { decideReads, executeReadOnlyTxn, headerAt, sizeOfTxn } from '../../apply/index.ts';
import { FEW_KEYS } from '../../storage/index.ts';
import { TxnResponse, type RequestOp, type TxnRequest } from '../../wire/gen/rpc.ts';
import {
  type EncodedMessage,
  Writer,
  delimitedSize,
  encode,
  encodedMessage,
  varintSize,
} from '../../wire/index.ts';
import { headerOf, type MemberApi } from '../member-api.ts';
import { paced } from './pacing.ts';
import type { Ranges } from './ranges.ts';
import { keysToRead, readRange } from './read.ts';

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
  member.admitResult(sizeOfTxn(member.store, request, false));
  if (isLong(member, request))
    return ranges.inSteps(call, (memory) => readInSteps(member, request, memory));
  const read = (): TxnResponse => {
    const response = executeReadOnlyTxn(member.store, member.leases, request);
    response.header = headerOf(member);
    return response;
  };
  return paced(call, true, read, (response) => TxnResponse.sizeOf(response));
}

function isLong(member: MemberApi, request: TxnRequest): boolean {
  const isMultiKey = (op: RequestOp): boolean => (op.requestRange?.rangeEnd.length ?? 0) > 0;
  if (!request.success.some(isMultiKey) && !request.failure.some(isMultiKey)) return false;
  const { ranges } = decideReads(member.store, member.leases, request);
  let keys = 0;
  for (const range of ranges) keys += keysToRead(member.store, range);
  return keys > FEW_KEYS;
}

function* readInSteps(
  member: MemberApi,
  request: TxnRequest,
  memory: MemoryPool,
): Steps<EncodedMessage> {
  const { store } = member;
  const { revision } = store;
  const { succeeded, ranges } = decideReads(store, member.leases, request);
  const parts = [encode(TxnResponse, { header: headerOf(member), succeeded, responses: [] })];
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
