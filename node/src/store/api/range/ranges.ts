// Schedules reads. Small ones are built immediately, and large ones in steps so that other requests
// are served in between. Each reserves its estimated size first.
import { NO_RESULT, sizeOfRange, type ResultSize } from '../../apply/index.ts';
import {
  EtcdError,
  MemoryPool,
  FairQueue,
  isEtcdError,
  runToCompletion,
  type HandlerResult,
  type CallContext,
  type Steps,
} from '../../../foundation/base/index.ts';
import { FEW_KEYS } from '../../storage/index.ts';
import type { RangeRequest } from '../../../foundation/wire/gen/rpc.ts';
import type { EncodedMessage } from '../../../foundation/wire/index.ts';
import { headerOf, type MemberApi } from '../member-api.ts';
import { admit, reserve } from '../reserve.ts';
import { PIECE_BYTES, type ResponseMemory } from './response-builder.ts';
import { keysToRead, readRange } from './read.ts';

/** After compaction has interrupted a read this many times, it runs without yielding. */
const ATTEMPTS = 2;
/** Building more in one event-loop iteration would delay heartbeats. */
const BURST_BYTES = 8 * 1024 * 1024;
/** Covers the framing, and saves reserving again for each key. */
const MARGIN = 1.05;
/** The transport always has memory for this much. */
const FREE_BYTES = 1024;
/** Abandons a response that has outgrown its reservation. It is built again with a larger one. */
const OUTGROWN = new Error('the response must wait for memory');

type Build = (memory: ResponseMemory) => Steps<EncodedMessage>;

export class Ranges {
  /** The buffers of large responses. */
  readonly pool: MemoryPool;
  private readonly member: MemberApi;
  /** Sorting and reading ahead need memory that is not reserved. */
  private readonly oneByOne = new FairQueue(1);
  private readonly bursts = new FairQueue(BURST_BYTES);

  constructor(member: MemberApi) {
    this.member = member;
    this.pool = new MemoryPool(member.world.clock, PIECE_BYTES);
  }

  /**
   * Reads from the local store.
   * @throws EtcdError Compacted, FutureRev, Canceled
   */
  respond(request: RangeRequest, call: CallContext): HandlerResult<EncodedMessage> {
    const { member } = this;
    const keys = keysToRead(member.store, request);
    const size = keys > 1 ? sizeOfRange(member.store, request, false) : NO_RESULT;
    return this.schedule(call, keys, size, (memory) =>
      readRange(member.store, request, headerOf(member), memory),
    );
  }

  /** @param size an estimate, which is too low if the first keys of a range are its largest */
  schedule(
    call: CallContext,
    keys: number,
    size: ResultSize,
    build: Build,
  ): HandlerResult<EncodedMessage> {
    admit(this.member, call, size);
    const memory = new ReservedMemory(this.member, this.pool, call, size.bufferBytes);
    try {
      if (keys <= FEW_KEYS && size.bufferBytes <= PIECE_BYTES)
        return runToCompletion(build(memory));
    } catch (error) {
      if (error !== OUTGROWN) throw error;
    }
    return this.buildLater(call, keys, memory, build);
  }

  private async buildLater(call: CallContext, keys: number, memory: ReservedMemory, build: Build) {
    const { clock } = this.member.world;
    for (let interruptions = 0; ;) {
      // A call waits outside the other queues, or a client that does not read would block them.
      await reserve(call, memory.bytes);
      const mayPause = (keys > FEW_KEYS || memory.bytes > BURST_BYTES) && interruptions < ATTEMPTS;
      memory.restart(mayPause || interruptions > 0 ? Infinity : 2 * BURST_BYTES);
      try {
        if (mayPause)
          return await this.oneByOne.run(call, () => this.withPauses(build(memory), call));
        await this.bursts.run(call, () => clock.yieldNow(), memory.bytes);
        return runToCompletion(build(memory));
      } catch (error) {
        if (mayPause && isEtcdError(error, 'Compacted')) interruptions++;
        else if (error !== OUTGROWN) throw error;
      }
    }
  }

  private async withPauses<T>(steps: Steps<T>, call: CallContext): Promise<T> {
    let step = steps.next();
    while (step.done !== true) {
      await this.member.world.clock.yieldNow();
      // Throw inside the generator so that it releases its memory.
      step = call.canceled ? steps.throw(new EtcdError('Canceled')) : steps.next();
    }
    return step.value;
  }
}

/** Keeps a call's reservation ahead of the response that is being built. */
class ReservedMemory implements ResponseMemory {
  readonly pool: MemoryPool;
  /** What to reserve for the next attempt. */
  bytes: number;
  private readonly member: MemberApi;
  private readonly call: CallContext;
  private usedBytes = 0;
  /** The size at which the limits are checked again. */
  private coveredBytes = FREE_BYTES;
  private maxBytes = 2 * PIECE_BYTES;

  constructor(member: MemberApi, pool: MemoryPool, call: CallContext, estimatedBytes: number) {
    this.member = member;
    this.pool = pool;
    this.call = call;
    this.bytes = Math.ceil(MARGIN * estimatedBytes);
  }

  /** @param maxBytes a larger response is scheduled differently */
  restart(maxBytes: number): void {
    this.usedBytes = 0;
    this.maxBytes = maxBytes;
  }

  use(bytes: number): void {
    const bufferBytes = (this.usedBytes += bytes);
    if (bufferBytes <= this.coveredBytes) return;
    admit(this.member, this.call, { heapBytes: 0, bufferBytes });
    const aheadBytes = Math.ceil(MARGIN * bufferBytes);
    const wantedBytes = bufferBytes <= this.bytes ? this.bytes : aheadBytes;
    this.coveredBytes = Math.min(wantedBytes, bufferBytes + BURST_BYTES);
    if (bufferBytes <= this.maxBytes && !this.call.backpressure?.reserve(wantedBytes)) return;
    this.bytes = Math.max(wantedBytes, 2 * bufferBytes - bytes);
    throw OUTGROWN;
  }
}
