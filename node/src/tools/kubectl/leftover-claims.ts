// Finds the claims of members that scaling down has removed. Kubernetes keeps them, and they cost money.
import { MAX_MEMBERS, claimOfPod } from '../../operations/kubernetes/index.ts';
import type { Kubectl } from './kubectl.ts';
import type { MemberRow, StatusModel } from './status-model.ts';

/** Undefined if there are none, or if the user may not list claims. */
export async function gatherLeftovers(
  kubectl: Pick<Kubectl, 'try' | 'command'>,
  name: string,
  replicas: number,
  members: readonly Pick<MemberRow, 'state' | 'role'>[],
): Promise<StatusModel['leftovers']> {
  // Without a quorum, the members on those volumes may still be voters, and have the newest writes.
  const isSettled =
    members.length === replicas &&
    members.every(({ state }) => state === 'ready') &&
    members.some(({ role }) => role === 'leader' || role === 'standby');
  if (!isSettled) return undefined;
  // Not by label, which claims from another chart lack.
  const { stdout } = await kubectl.try(['get', 'pvc', '-o', 'jsonpath={.items[*].metadata.name}']);
  const existing = stdout.trim().split(' ');
  const claims = Array.from({ length: MAX_MEMBERS }, (_, one) => claimOfPod(`${name}-${one}`))
    .slice(replicas)
    .filter((claim) => existing.includes(claim));
  const command = `${kubectl.command} delete pvc ${claims.join(' ')}`;
  return claims.length === 0 ? undefined : { claims, command };
}
