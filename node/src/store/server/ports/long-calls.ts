// Limits the calls that a client can keep open indefinitely. Their handlers take several times the
// heap that the transport charges for a stream.
import { interceptMethod, type Interceptor, type Registration } from '../../api/index.ts';
import { EtcdError, SharedBudget, holderOf } from '../../../foundation/base/index.ts';
import { ElectionService } from '../../../foundation/wire/gen/v3election.ts';
import { LockService } from '../../../foundation/wire/gen/v3lock.ts';

const WAITING_METHODS: readonly string[] = [LockService.lock.path, ElectionService.campaign.path];

/** Returns a wrapper for methods, which then share the limit. */
export function limitLongCalls(limit: number): (method: Registration) => Registration {
  const budget = new SharedBudget(limit);
  const admit: Interceptor = (call) => {
    const holder = holderOf(call);
    if (!budget.admits(holder, 1)) throw new EtcdError('RequestTooManyRequests');
    budget.add(holder, 1);
    const release = (): void => budget.add(holder, -1);
    return { completed: release, failed: release };
  };
  return (method) =>
    method.kind !== 'unary' || WAITING_METHODS.includes(method.path)
      ? interceptMethod(method, admit)
      : method;
}
