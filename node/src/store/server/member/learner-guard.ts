// Checks that apply to every call: a learner serves only a few methods, and a call that requires a
// leader fails without one.
import { EtcdError, type CallContext } from '../../../foundation/base/index.ts';
import type { Member } from './member.ts';

/**
 * Linearizable reads on a learner fail later, in the handler. Health checks are rejected so that
 * load balancers skip learners.
 */
const LEARNER_METHODS = new Set([
  '/etcdserverpb.Maintenance/Status',
  '/etcdserverpb.Maintenance/Snapshot',
  '/etcdserverpb.KV/Range',
  '/binnacle.Usage/Report',
]);

export interface GuardedMember extends Pick<Member, 'isLeaderless'> {
  readonly membership: Pick<Member['membership'], 'isLocalLearner'>;
}

/** The guard returns the error to fail the call with, or undefined to allow it. */
export function learnerGuard(member: GuardedMember): (call: CallContext) => EtcdError | undefined {
  return (call) => {
    if (member.membership.isLocalLearner && !LEARNER_METHODS.has(call.path)) {
      return new EtcdError('NotSupportedForLearner');
    }
    if (member.isLeaderless && call.header('hasleader') === 'true') {
      return new EtcdError('NoLeader');
    }
    return undefined;
  };
}
