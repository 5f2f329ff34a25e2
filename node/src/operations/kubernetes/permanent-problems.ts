// Tells the pod problems that fail a deployment at once from those that may resolve.
import type { PodProblem, WorkloadEvent } from './pod-problems.ts';

const REJECTED_PULL = new RegExp(
  [
    'no basic auth',
    'unauthorized',
    'denied',
    'forbidden',
    'authorization failed',
    'not found',
    'manifest unknown',
    'no match for platform',
    'invalid reference',
    'policy of Never',
    '"localhost/',
  ].join('|'),
  'i',
);

/** A kubelet waits only a second for a pull Secret, and then tries without it. */
function hasPulledOnceWithoutSecret(object: string, events: readonly WorkloadEvent[]): boolean {
  const own = events.filter(({ involvedObject }) => object === `pod/${involvedObject.name}`);
  const pulls = own.filter(({ message }) => message?.startsWith('Failed to pull image'));
  return (
    own.some(({ reason }) => reason === 'FailedToRetrieveImagePullSecret') &&
    pulls.reduce((sum, { count = 1 }) => sum + count, 0) < 2
  );
}

/**
 * Whether retrying cannot help. A registry that is unreachable, or a quota that is used up, can
 * recover.
 */
export const isPermanent = (
  { object, reason, detail }: PodProblem,
  events: readonly WorkloadEvent[],
): boolean =>
  reason === 'ErrImagePull'
    ? REJECTED_PULL.test(detail) && !hasPulledOnceWithoutSecret(object, events)
    : reason === 'FailedCreate' && detail.includes('violates PodSecurity');
