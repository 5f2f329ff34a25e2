// Graceful shutdown in a pod. The member transfers leadership. If the StatefulSet was scaled down
// past it, or its volume is being replaced, it also leaves the cluster, provided that the others
// keep quorum.
import {
  waitAtMost,
  EtcdError,
  formatId,
  type Logger,
  type MemberId,
  messageOf,
  pause,
} from '../../foundation/base/index.ts';
import {
  SPARE_ORDINAL,
  isRetiring,
  findClaim,
  type KubernetesApi,
  type EventReason,
} from '../kubernetes/index.ts';
import type { Member } from '../../store/server/index.ts';
import type { Volume } from './disk.ts';
import type { PeerClient } from './peer-client.ts';
import type { Pods } from './pods.ts';
import { isScaledBelow, wantedMembers, type Scale } from './stateful-set.ts';

/** The kubelet kills the pod after 60 s, and stopping takes a few seconds. */
const LEAVE_LIMIT_MS = 40_000;
const RETRY_MS = 500;
const POLL_MS = 100;
const API_TIMEOUT_MS = 5_000;
const TRANSFER_TIMEOUT_MS = 2_500;

export interface ShutdownDeps {
  readonly member: Member;
  readonly api: KubernetesApi;
  readonly pods: Pods;
  readonly client: PeerClient;
  readonly volume: Volume;
  readonly logger: Logger;
  readonly warn: (code: EventReason, reason: string) => Promise<void>;
  /** Whether a peer has told the transport that this member was removed. */
  readonly isRemoved: () => boolean;
}

/** Resolves when the member can be stopped. Never rejects, because shutdown must proceed. */
export async function prepareShutdown(deps: ShutdownDeps): Promise<void> {
  const { member, pods, logger } = deps;
  const departure = await findDeparture(deps);
  if (departure === undefined) {
    await transferLeadership(deps, () => true);
    return;
  }
  logger.info(`${departure.reason}; leaving the cluster`, {
    replicas: departure.replicas,
    'local-member-id': formatId(member.localId),
  });
  const problem = await leave(deps, departure);
  if (problem === '') return;
  // With a retiring volume, the member restarts and the reconciler tries again.
  if (problem !== undefined && pods.ordinal >= departure.replicas) {
    await deps.warn(
      'NotLeft',
      `${pods.nameOf(pods.ordinal)} is stopping but failed to leave the cluster: ${problem}. The leader will remove it once the other members have quorum; until then, scaling up again brings it back`,
    );
  }
  await transferLeadership(deps, () => true);
}

interface Departure {
  readonly reason: string;
  readonly replicas: number;
}

/** Undefined if the member stays in the cluster. */
async function findDeparture(deps: ShutdownDeps): Promise<Departure | undefined> {
  const { api, pods } = deps;
  const scale = await tryReadScale(deps);
  if (scale === undefined || scale.isTerminating || scale.replicas === 0) return undefined;
  const { replicas } = scale;
  if (pods.ordinal === SPARE_ORDINAL)
    return { reason: 'the temporary member is stopping', replicas };
  if (isScaledBelow(scale, pods.ordinal))
    return { reason: 'the StatefulSet was scaled down', replicas };
  const pod = { namespace: pods.namespace, name: pods.nameOf(pods.ordinal) };
  const claim = await findClaim(api, pod).catch(() => undefined);
  return claim && isRetiring(claim)
    ? { reason: 'the volume is being replaced', replicas }
    : undefined;
}

/**
 * Returns undefined if the API server does not respond in time. The membership then stays
 * unchanged.
 */
async function tryReadScale({
  api,
  pods,
  member,
  logger,
}: ShutdownDeps): Promise<Scale | undefined> {
  const { clock } = member.world;
  const deadlineMs = clock.monotonicMs() + API_TIMEOUT_MS;
  for (;;) {
    try {
      return await wantedMembers(api, pods);
    } catch (error) {
      if (clock.monotonicMs() > deadlineMs) {
        logger.warn('failed to read the StatefulSet; stopping without leaving the cluster', {
          error: String(error),
        });
        return undefined;
      }
    }
    await pause(member.world.clock, RETRY_MS);
  }
}

/**
 * Returns why the member could not leave, '' if it left, or undefined if it no longer has a
 * reason to.
 */
async function leave(
  deps: ShutdownDeps,
  { reason: why, replicas }: Departure,
): Promise<string | undefined> {
  const { member, volume, logger } = deps;
  const { clock } = member.world;
  const deadlineMs = clock.monotonicMs() + LEAVE_LIMIT_MS;
  const stays = (id: MemberId): boolean => {
    const ordinal = ordinalOf(deps, id) ?? 0;
    return ordinal < replicas || (ordinal === SPARE_ORDINAL && replicas === 1);
  };
  let problem = '';
  for (;;) {
    if ((await findDeparture(deps)) === undefined) return undefined;
    try {
      await transferLeadership(deps, stays);
      if (!(await hasLeft(deps))) await removeSelf(deps, why);
      await volume.markLeft(member.localId);
      logger.info('left the cluster', { 'local-member-id': formatId(member.localId) });
      return '';
    } catch (error) {
      const reason = messageOf(error);
      if (reason !== problem)
        logger.warn('failed to leave the cluster; retrying', { error: reason });
      problem = reason;
    }
    if (clock.monotonicMs() > deadlineMs) return problem;
    await pause(member.world.clock, RETRY_MS);
  }
}

/**
 * The leader stops sending to a removed member, which may only find out when its connections are
 * rejected.
 */
async function removeSelf(deps: ShutdownDeps, reason: string): Promise<void> {
  const { member, isRemoved } = deps;
  assertHealthyQuorumStays(member);
  let isOver = false;
  const untilRejected = async (): Promise<void> => {
    while (!isOver && !isRemoved()) await pause(member.world.clock, POLL_MS);
  };
  const removal = requestRemoval(deps, reason);
  removal.catch(() => {}); // irrelevant if the rejection comes first
  try {
    await Promise.race([removal, untilRejected()]);
  } finally {
    isOver = true;
  }
}

/** The pod stops in any case, but while it is a member, scaling up again restores the quorum. */
export function assertHealthyQuorumStays({ membership, localId, progress }: Member): void {
  const others = membership.voters().filter(({ id }) => id !== localId);
  const healthy = others.filter(({ id }) => progress.isSound(id, localId));
  const impaired = others.filter(
    (one) => !healthy.includes(one) && progress.of(one.id) !== 'unreachable',
  );
  if (impaired.length === 0 || healthy.length > others.length / 2) return;
  const names = impaired.map(({ name }) => name).join(' and ');
  throw new Error(
    `the remaining quorum would depend on ${names}, with a stalled disk or a broken peer link`,
  );
}

/**
 * The leader queues a change until raft accepts it. A forwarded change is dropped if another is in
 * progress.
 */
async function requestRemoval(deps: ShutdownDeps, reason: string): Promise<void> {
  const { member, client } = deps;
  const ordinal = ordinalOf(deps, member.leader);
  if (ordinal === undefined) throw new EtcdError('NoLeader');
  if (member.isLeader) await member.removeMember(member.localId, reason);
  else await client.remove(ordinal, member.localId);
}

/** The response to a removal can be lost, because the removal closes the connections. */
async function hasLeft({ member, pods, client, isRemoved }: ShutdownDeps): Promise<boolean> {
  if (isRemoved() || member.membership.isRemoved(member.localId)) return true;
  const others = member.membership.list().filter(({ id }) => id !== member.localId);
  const responses = await Promise.all(
    others.map(async (other) => {
      const ordinal = pods.ordinalOf(other);
      if (ordinal === undefined) return false;
      const reply = client.membership(ordinal, member.localId);
      return reply.then(
        (response) => response.clusterId === member.membership.clusterId && response.isRemoved,
        () => false,
      );
    }),
  );
  return responses.includes(true);
}

/** Transfers leadership to the best eligible member, if there is one. */
export async function transferLeadership(
  deps: Pick<ShutdownDeps, 'member' | 'logger'>,
  mayLead: (id: MemberId) => boolean,
): Promise<void> {
  const { member, logger } = deps;
  const candidates = member.leadership
    .successors()
    .filter((id) => member.progress.of(id) === 'advancing' && mayLead(id));
  for (const target of candidates) {
    if (!member.isLeader) return;
    const moved = member.moveLeader(target).catch((error: unknown) => {
      logger.warn('failed to transfer leadership', { error: String(error) });
    });
    await waitAtMost(member.world.clock, TRANSFER_TIMEOUT_MS, moved);
  }
}

function ordinalOf({ member, pods }: ShutdownDeps, id: MemberId): number | undefined {
  const found = member.membership.get(id);
  return found === undefined ? undefined : pods.ordinalOf(found);
}
