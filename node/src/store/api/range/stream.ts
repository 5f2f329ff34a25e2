// RangeStream: sends a range as a series of messages of bounded size, so that neither side holds
// all of it. Keys are read in pages, and their stored bytes are copied into chunks as in read.ts.
import { executeRange, sizeOfRange } from '../../apply/index.ts';
import {
  SLICE_MS,
  keyAfter,
  type CallContext,
  type MemoryPool,
  type ResponseStream,
  type Steps,
} from '../../../foundation/base/index.ts';
import type { EncodedSink } from '../../storage/index.ts';
import { KeyValue } from '../../../foundation/wire/gen/kv.ts';
import {
  RangeResponse,
  SortTarget,
  type RangeRequest,
  type RangeStreamResponse,
} from '../../../foundation/wire/gen/rpc.ts';
import {
  StreamedMessage,
  Writer,
  decode,
  encode,
  varintSize,
  type EncodedMessage,
} from '../../../foundation/wire/index.ts';
import { headerOf, type MemberApi } from '../member-api.ts';
import { admit, reserve } from '../reserve.ts';
import { RangeResponseBuilder, type ResponseMemory } from './response-builder.ts';

type Responses = ResponseStream<RangeStreamResponse | EncodedMessage>;

/** Well below the 4 MiB that gRPC clients accept by default. */
const MAX_CHUNK_BYTES = 1024 * 1024;
/** A stream holds the revisions of one page while it waits for its client. */
export const PAGE_KEYS = 8192;
/** RangeStreamResponse.range_response: field 1, length-delimited. */
const RANGE_RESPONSE_TAG = 10;

/**
 * Sends a range in chunks, all at the same revision. The last chunk carries the header, the count
 * of the whole range, and whether more keys follow the limit.
 */
export async function streamRange(
  member: MemberApi,
  pool: MemoryPool,
  request: RangeRequest,
  call: CallContext,
  responses: Responses,
): Promise<void> {
  const { store } = member;
  const isWhole = request.countOnly || request.sortTarget !== SortTarget.KEY;
  const size = sizeOfRange(store, request, isWhole);
  if (isWhole) {
    // Other sort orders decode the whole range at once, as a write does.
    admit(member, call, size);
    await reserve(call, size.bufferBytes);
    const rangeResponse = { ...executeRange(store, request), header: headerOf(member) };
    responses.send({ rangeResponse });
    return;
  }
  // The reservation is kept to the end of the stream. If the call had to queue again, its revision
  // could be compacted meanwhile.
  await reserve(call, Math.min(size.bufferBytes, MAX_CHUNK_BYTES + member.maxRequestBytes));
  const { revision } = store;
  const chunks = new Chunks(responses, pool, Math.min(member.maxRequestBytes, MAX_CHUNK_BYTES));
  const pages = readPages(store, request.revision > 0 ? request : { ...request, revision }, chunks);
  try {
    const { clock } = member.world;
    let sliceEndMs = clock.monotonicMs() + SLICE_MS;
    let step = pages.next();
    for (; step.done !== true; step = pages.next()) {
      if (chunks.isBlocked || clock.monotonicMs() >= sliceEndMs) {
        await (chunks.isBlocked ? chunks.drained() : clock.yieldNow());
        sliceEndMs = clock.monotonicMs() + SLICE_MS;
      }
      if (call.canceled) return;
    }
    const count = step.value;
    const more = request.limit > 0 && count > request.limit;
    const header = headerOf(member, revision);
    chunks.send(encode(RangeResponse, { header, kvs: [], more, count }));
  } finally {
    chunks.releaseUnsent();
  }
  if (chunks.isBlocked) await chunks.drained();
}

/** Passes the keys to `sink`, up to the request's limit. Returns the count of the whole range. */
function* readPages(
  store: MemberApi['store'],
  request: RangeRequest,
  sink: EncodedSink,
): Steps<number> {
  let { key } = request;
  const add: EncodedSink['add'] = (encoded, following) => {
    sink.add(encoded, following);
    if (following === 0) key = keyAfter(decode(KeyValue, encoded).key);
  };
  const wanted = request.limit > 0 ? request.limit : Infinity;
  for (let read = 0; ; read += PAGE_KEYS) {
    const limit = Math.min(wanted - read, PAGE_KEYS);
    const cursor = store.openRange(key, request.rangeEnd, { ...request, limit });
    yield* cursor.read({ add });
    const count = read + cursor.count;
    if (read + limit >= Math.min(count, wanted)) return count;
    yield;
  }
}

/** Collects keys, and sends them whenever the next one would exceed the budget. */
class Chunks implements EncodedSink {
  /** Whether the client must read before more keys are added. */
  isBlocked = false;
  private readonly responses: Responses;
  private readonly budgetBytes: number;
  private readonly memory: ResponseMemory;
  private chunk: RangeResponseBuilder;
  private usedBytes = 0;

  constructor(responses: Responses, pool: MemoryPool, budgetBytes: number) {
    this.responses = responses;
    this.budgetBytes = budgetBytes;
    // The call has reserved the memory of its chunks in advance.
    this.memory = { pool, use: () => {} };
    this.chunk = new RangeResponseBuilder(undefined, this.memory);
  }

  add(encoded: Uint8Array, following: number): void {
    if (this.usedBytes > 0 && this.usedBytes + encoded.length > this.budgetBytes) this.send();
    this.chunk.add(encoded, following);
    this.usedBytes += encoded.length;
  }

  /** @param otherFields encoded fields of the RangeResponse. Protobuf allows them in any order. */
  send(otherFields?: Uint8Array): void {
    const { chunk } = this;
    const { parts, sizeBytes } = chunk.finish(false, 0);
    this.chunk = new RangeResponseBuilder(undefined, this.memory);
    this.usedBytes = 0;
    const prefix = prefixOf(sizeBytes + (otherFields?.length ?? 0));
    const head = otherFields === undefined ? [prefix] : [prefix, otherFields];
    this.isBlocked = !this.responses.send(new StreamedMessage([...head, ...parts], chunk));
  }

  releaseUnsent(): void {
    this.chunk.release();
  }

  async drained(): Promise<void> {
    await this.responses.drained();
    this.isBlocked = false;
  }
}

function prefixOf(sizeBytes: number): Uint8Array {
  const writer = new Writer(new Uint8Array(1 + varintSize(sizeBytes)));
  writer.varint(RANGE_RESPONSE_TAG);
  writer.varint(sizeBytes);
  return writer.bytes;
}
