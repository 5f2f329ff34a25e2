// The path of a client's call from the transport to its handler, for gRPC and JSON alike.
import { interceptMethod, type Interceptor, type Registration } from '../../api/index.ts';
import { resourceShares } from '../../../foundation/base/index.ts';
import type { Tracing } from '../../telemetry/index.ts';
import { withPipeline, type PipelineDeps } from '../../accounting/index.ts';
import { learnerGuard } from '../member/learner-guard.ts';
import type { Failover } from './failover.ts';
import { limitLongCalls } from './long-calls.ts';
import { rejectChanges } from './read-only.ts';
import type { Member } from '../member/member.ts';

export interface RequestPathDeps extends Omit<PipelineDeps, 'access'> {
  readonly member: Member;
  readonly failover: Failover;
  readonly tracing: Tracing | undefined;
  readonly isReadOnly?: boolean;
}

/** Wraps a method's handler once, when the method is registered. */
type Wrapper = (method: Registration) => Registration;

export function requestPath(deps: RequestPathDeps): Wrapper {
  const { member, failover, tracing, usage, audit, limits } = deps;
  const policy = { access: member.access, usage, audit, limits };
  /** A call passes through these from top to bottom. */
  const interceptors: readonly Wrapper[] = [
    // Usage statistics, the audit log, then rate limits and quotas.
    (method) => withPipeline(method, policy),
    (method) => tracing?.method(method) ?? method,
    (method) => failover.intercept(method),
    (method) => interceptMethod(method, admit(member)),
    (method) => (deps.isReadOnly ? interceptMethod(method, rejectChanges) : method),
    limitLongCalls(resourceShares(member.world.memory).longCalls),
  ];
  return (method) => interceptors.reduceRight((inner, wrap) => wrap(inner), method);
}

/**
 * Rejects suspended clients, calls that a learner does not serve, and calls that require a leader
 * if there is none.
 */
function admit(member: Member): Interceptor {
  const guard = learnerGuard(member);
  return (call) => {
    member.access.checkCaller(call);
    const rejection = guard(call);
    if (rejection !== undefined) throw rejection;
    return undefined;
  };
}
