// Schedules range reads. Small ranges are read immediately, and large ones in steps so that other
// requests are served in between. Unsent responses delay new ones (pacing.ts).
import { sizeOfRange } from '../../apply/index.ts';
import {
  EtcdError,
  MemoryPool,
  FairQueue,
  runToCompletion,
  type HandlerResult,
  type CallContext,
  type Steps,
} from '../../base/index.ts';
import { FEW_KEYS, VERY_FEW_KEYS } from '../../storage/index.ts';
import type { RangeRequest } from '../../wire/gen/rpc.ts';
import type { EncodedMessage } from '../../wire/index.ts';
import { headerOf, type MemberApi } from '../member-api.ts';
import { countBuilt, mayBuild, nextTurn, paced } from './pacing.ts';
import { PIECE_BYTES } from './response-builder.ts';
import { isPlain, keysToRead, readRange } from './read.ts';

/** After compaction has interrupted a read this many times, it runs without yielding. */
const ATTEMPTS = 2;

export class Ranges {
  private readonly member: MemberApi;
  private readonly memory: MemoryPool;
  /**
   * Only one large response is built at a time, which bounds the memory of unfinished responses.
   */
  private readonly oneByOne = new FairQueue(1);

  constructor(member: MemberApi) {
    this.member = member;
    this.memory = new MemoryPool(member.world.clock, PIECE_BYTES);
  }

  /**
   * Reads from the local store.
   * @throws EtcdError Compacted, FutureRev, Canceled
   */
  respond(request: RangeRequest, call: CallContext): HandlerResult<EncodedMessage> {
    const keys = keysToRead(this.member.store, request);
    if (keys > FEW_KEYS) return this.respondLarge(request, call);
    // Locks and elections request the first of many keys, and must not wait behind lists.
    const isList = keys > VERY_FEW_KEYS && isPlain(request) && !request.keysOnly;
    return paced(call, !isList, () => runToCompletion(this.read(request)), sizeOf);
  }

  /** Builds a large response in steps, with fair queuing between clients. */
  async inSteps(
    call: CallContext,
    begin: (memory: MemoryPool) => Steps<EncodedMessage>,
  ): Promise<EncodedMessage> {
    // A call waits outside the queue, or a client that does not read would block it.
    for (let hasWaited = false; ; hasWaited = true) {
      const response = await this.oneByOne.run(call, async () => {
        if (!mayBuild(call, hasWaited)) return undefined;
        const built = await this.build(call, begin);
        countBuilt(call, built.sizeBytes);
        return built;
      });
      if (response !== undefined) return response;
      await nextTurn(call);
    }
  }

  private async build(
    call: CallContext,
    begin: (memory: MemoryPool) => Steps<EncodedMessage>,
  ): Promise<EncodedMessage> {
    for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
      try {
        return await this.withPauses(begin(this.memory), call);
      } catch (error) {
        if (!(error instanceof EtcdError && error.code === 'Compacted')) throw error;
      }
    }
    return runToCompletion(begin(this.memory));
  }

  private respondLarge(request: RangeRequest, call: CallContext): Promise<EncodedMessage> {
    this.member.admitResult(sizeOfRange(this.member.store, request, false));
    return this.inSteps(call, () => this.read(request));
  }

  private read(request: RangeRequest): Steps<EncodedMessage> {
    return readRange(this.member.store, request, headerOf(this.member), this.memory);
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

const sizeOf = ({ sizeBytes }: EncodedMessage): number => sizeBytes;
