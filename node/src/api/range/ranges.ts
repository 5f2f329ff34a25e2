// Schedules range reads. Small ranges are read immediately, and large ones in steps so that other
// requests are served in between. Unsent responses delay new ones (response-throttle.ts), unless
// those have very few keys.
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
import { ResponseThrottle } from './response-throttle.ts';
import { PIECE_BYTES } from './response-builder.ts';
import { isPlain, keysToRead, readRange } from './read.ts';

/** Responses up to this size are never throttled. */
const SHORT_BYTES = 8 * 1024;
/** After compaction has interrupted a read this many times, it runs without yielding. */
const ATTEMPTS = 2;

export class Ranges {
  private readonly member: MemberApi;
  private readonly memory: MemoryPool;
  private readonly throttle: ResponseThrottle;
  /**
   * Only one large response is built at a time, which bounds the memory of unfinished responses.
   */
  private readonly oneByOne = new FairQueue(1);

  constructor(member: MemberApi) {
    this.member = member;
    this.memory = new MemoryPool(member.world.clock, PIECE_BYTES);
    this.throttle = new ResponseThrottle(member.world.clock);
  }

  /**
   * Reads from the local store.
   * @throws EtcdError Compacted, FutureRev, Canceled
   */
  respond(request: RangeRequest, call: CallContext): HandlerResult<EncodedMessage> {
    const { throttle } = this;
    const keys = keysToRead(this.member.store, request);
    if (keys > FEW_KEYS) return this.respondLarge(request, call);
    // Locks and elections request the first of many keys, and must not wait behind lists.
    const isList = keys > VERY_FEW_KEYS && isPlain(request) && !request.keysOnly;
    if (isList && !throttle.isOpen) return throttle.enqueue(call, () => this.readNow(request));
    if (!isList && throttle.isBursting && !this.isShort(request))
      return throttle.afterBurst().then(() => this.readNow(request));
    return this.readNow(request);
  }

  /** Builds a large response in steps, with fair queuing between clients. */
  inSteps(
    call: CallContext,
    begin: (memory: MemoryPool) => Steps<EncodedMessage>,
  ): Promise<EncodedMessage> {
    const { memory, throttle } = this;
    return this.oneByOne.run(call, async () => {
      if (!throttle.isOpen) await throttle.enqueue(call, () => {});
      for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
        try {
          return throttle.track(await this.withPauses(begin(memory), call));
        } catch (error) {
          if (!(error instanceof EtcdError && error.code === 'Compacted')) throw error;
        }
      }
      return throttle.track(runToCompletion(begin(memory)));
    });
  }

  private respondLarge(request: RangeRequest, call: CallContext): Promise<EncodedMessage> {
    this.member.admitResult(sizeOfRange(this.member.store, request, false));
    return this.inSteps(call, () => this.read(request));
  }

  private readNow(request: RangeRequest): EncodedMessage {
    return this.throttle.track(runToCompletion(this.read(request)));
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

  private isShort({ key, rangeEnd, revision, countOnly, keysOnly }: RangeRequest): boolean {
    if (countOnly || keysOnly) return true;
    if (rangeEnd.length > 0) return false;
    const { store } = this.member;
    return (
      (store.encodedAt(key, revision > 0 ? revision : store.revision)?.length ?? 0) <= SHORT_BYTES
    );
  }
}
