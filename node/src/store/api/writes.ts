// Admits writes to keys. All waiting happens before the proposal, so a rejected write was not
// applied.
import {
  checkOperations,
  proposalOperations,
  sizeOfWrite,
  type ResultSize,
} from '../apply/index.ts';
import { ANONYMOUS } from '../auth/index.ts';
import {
  FairQueue,
  type CallContext,
  type Clock,
  type HandlerResult,
} from '../../foundation/base/index.ts';
import type { InternalRaftRequest } from '../../foundation/wire/gen/raft-internal.ts';
import { proposeAndRelease, type WithHeader } from './applied.ts';
import type { MemberApi } from './member-api.ts';
import { admit, reserve } from './reserve.ts';

const SMALL_BYTES = 16 * 1024;
/** More would only wait in the log, where it delays small writes and can time out. */
const PROPOSED_BYTES = 8 * 1024 * 1024;

type Write = Partial<InternalRaftRequest>;

const bytesOf = ({ heapBytes, bufferBytes }: ResultSize): number => heapBytes + bufferBytes;

export class Writes {
  private readonly member: MemberApi;
  private readonly large = new FairQueue(PROPOSED_BYTES);

  constructor(member: MemberApi) {
    this.member = member;
  }

  /** @param finish converts the response into the handler's result */
  propose<Res extends WithHeader, Sent = Res>(
    write: Write,
    call: CallContext,
    finish?: (response: Res, clock: Clock) => HandlerResult<Res | Sent>,
  ): Promise<Res | Sent> {
    const size = sizeOfWrite(this.member.store, write);
    const bytes = bytesOf(size);
    const isSmall = Math.max(bytes, call.requestBytes ?? 0) <= SMALL_BYTES;
    if (isSmall && (bytes === 0 || !call.backpressure?.reserve(bytes)))
      return proposeAndRelease(this.member, write, call, finish);
    return this.proposeLater(write, call, size, () =>
      proposeAndRelease(this.member, write, call, finish),
    );
  }

  private async proposeLater<T>(
    write: Write,
    call: CallContext,
    size: ResultSize,
    propose: () => Promise<T>,
  ): Promise<T> {
    const { member } = this;
    try {
      admit(member, call, size);
    } catch (error) {
      await this.checkPermission(write, call);
      throw error;
    }
    if (call.backpressure?.reserve(bytesOf(size))) {
      await this.checkPermission(write, call);
      await reserve(call, bytesOf(size));
      // The keys may have grown meanwhile.
      await reserve(call, bytesOf(sizeOfWrite(member.store, write)));
    }
    const { requestBytes = 0 } = call;
    return requestBytes > SMALL_BYTES ? this.large.run(call, propose, requestBytes) : propose();
  }

  /** A caller without permission must neither learn the size of keys nor hold up the queue. */
  private async checkPermission(write: Write, call: CallContext): Promise<void> {
    const { access, leases } = this.member;
    if (!access.isEnabled) return;
    const caller = (await access.identify(call)) ?? ANONYMOUS;
    checkOperations(access.auth, leases, caller, proposalOperations(write));
  }
}
