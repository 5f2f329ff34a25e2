// A call waits for memory before it reads or proposes, so it holds almost none meanwhile.
import { EtcdError, type CallContext } from '../base/index.ts';

/** @throws EtcdError Canceled */
export async function reserve(call: CallContext, bytes: number): Promise<void> {
  await call.backpressure?.reserve(bytes);
  if (call.canceled) throw new EtcdError('Canceled');
}
