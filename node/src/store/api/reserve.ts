// A call waits for memory before it reads or proposes, so it holds almost none meanwhile.
import type { ResultSize } from '../apply/index.ts';
import { EtcdError, type CallContext } from '../../foundation/base/index.ts';
import type { MemberApi } from './member-api.ts';

/**
 * Rejects a result that can never fit in the form in which the call sends it.
 * @throws StatusError ResourceExhausted
 */
export function admit(member: MemberApi, call: CallContext, size: ResultSize): void {
  const bufferBytes = call.backpressure?.costOf?.(size.bufferBytes);
  member.admitResult(bufferBytes === undefined ? size : { ...size, bufferBytes });
}

/** @throws EtcdError Canceled */
export async function reserve(call: CallContext, bytes: number): Promise<void> {
  await call.backpressure?.reserve(bytes);
  if (call.canceled) throw new EtcdError('Canceled');
}
