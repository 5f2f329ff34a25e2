// Proposes the entry with which the cluster stops serving (apply/step-down.ts).
import { stepDownRequest } from '../../apply/index.ts';
import {
  GrpcStatus,
  StatusError,
  hexFromBytes,
  type NamedInstallation,
} from '../../../foundation/base/index.ts';
import type { ClusterMember } from '../../apply/index.ts';
import type { Member } from '../member/member.ts';
import type { PeerCalls } from '../peer-api/peer-calls.ts';

interface SteppingMember extends Pick<Member, 'localId' | 'propose'> {
  readonly membership: { list(): readonly Pick<ClusterMember, 'id' | 'name' | 'peerUrls'>[] };
  readonly state: { readonly stepDown: Pick<Member['state']['stepDown'], 'current'> };
  readonly world: Pick<Member['world'], 'random'>;
}

/**
 * Stops a cluster whose successor already serves. That must not wait for any member.
 * @throws as a proposal does
 */
export function stepDownAsSuperseded(
  member: SteppingMember,
  successor: NamedInstallation,
): Promise<void> {
  return propose(member, successor, true);
}

/** @throws StatusError FailedPrecondition, and as a proposal does */
export async function stepDownFor(
  member: SteppingMember,
  calls: Pick<PeerCalls, 'version'>,
  successor: NamedInstallation,
): Promise<void> {
  const peers = member.membership.list().filter(({ id }) => id !== member.localId);
  const versions = await Promise.all(peers.map(({ peerUrls }) => calls.version(peerUrls)));
  // As the leader, a member that does not know the entry would acknowledge writes after it.
  const unknown = peers.filter((_, i) => versions[i]?.canStepDown !== true);
  if (unknown.length > 0)
    throw new StatusError(
      GrpcStatus.FailedPrecondition,
      `these members are unreachable, or run etcd or a version before 0.10: ${unknown.map(({ name }) => name).join(', ')}. Start, upgrade or remove them`,
    );
  await propose(member, successor, false);
}

async function propose(
  member: SteppingMember,
  to: NamedInstallation,
  isSuperseded: boolean,
): Promise<void> {
  if (member.state.stepDown.current !== undefined) return;
  const id = hexFromBytes(member.world.random.bytes(8));
  const { request, username } = stepDownRequest({
    id,
    successor: to.name,
    successorId: to.id,
    isSuperseded,
  });
  await member.propose(request, { username, authRevision: 0 });
}
