// A DoNotSchedule constraint can be newer than a member's volume, which may tie the member to a
// node or zone that the constraint rules out. Such a member was running before, so it is let
// through: the running pods get a label that the constraint ignores, until it is scheduled.
import type { KitFile } from '../../cluster-config/index.ts';
import {
  PERSISTENT_VOLUME_CLAIMS,
  PODS,
  SPREAD_EXEMPT_LABEL,
  schedulingFailure,
  type PersistentVolumeClaim,
  type Pod,
  type StatefulSet,
} from '../../kubernetes/index.ts';
import { claimName } from '../../kubernetes/object-names.ts';
import type { TaskDeps } from '../task.ts';

/**
 * Marks a claim that was placed before the spread constraint existed, so that later restarts of its
 * pod are admitted too.
 */
const PREDATES_SPREAD = 'binnacle.dev/predates-spread';
/**
 * A new pod may be Pending for this long, because the scheduler still counts the pod it replaces.
 */
const PENDING_MS = 15_000;

type World = Pick<TaskDeps, 'api' | 'now' | 'print' | 'emitEvent'>;

/** @throws KubernetesError */
export async function admitPinnedMembers(
  world: World,
  kit: KitFile,
  set: StatefulSet,
  pods: readonly (Pod | undefined)[],
): Promise<void> {
  const { api } = world;
  const { namespace } = kit;
  const pinned = await findPinned(world, kit, set, pods);
  const labels = { [SPREAD_EXEMPT_LABEL]: pinned === undefined ? null : 'true' };
  const outdated = pods.filter(
    (pod) =>
      pod?.spec?.nodeName !== undefined &&
      (pod.metadata.labels?.[SPREAD_EXEMPT_LABEL] ?? null) !== labels[SPREAD_EXEMPT_LABEL],
  );
  for (const pod of outdated)
    await api.patch(PODS, { namespace, name: pod?.metadata.name ?? '' }, 'merge', {
      metadata: { labels },
    });
  if (pinned === undefined || outdated.length === 0) return;
  const message = `${pinned.metadata.name} cannot satisfy the DoNotSchedule constraint where its data is, so it is started without it. Add nodes, then raise storage.generation to move the members`;
  world.print(message);
  await world.emitEvent({ reason: 'SpreadRelaxed', message });
}

async function findPinned(
  { api, now }: World,
  kit: KitFile,
  set: StatefulSet,
  pods: readonly (Pod | undefined)[],
): Promise<Pod | undefined> {
  const isBlocked = (pod: Pod | undefined): boolean =>
    now().getTime() - Date.parse(pod?.metadata.creationTimestamp ?? '') > PENDING_MS &&
    (schedulingFailure(pod) ?? '').includes('topology spread');
  if (!pods.some(isBlocked)) return undefined;
  const places = pods.map((_, ordinal) => ({
    namespace: kit.namespace,
    name: claimName(kit, ordinal),
  }));
  const claims = await Promise.all(
    places.map((place) => api.find(PERSISTENT_VOLUME_CLAIMS, place)),
  );
  const pinned = pods.find(
    (pod, ordinal) => isBlocked(pod) && predatesSpread(claims[ordinal], set),
  );
  if (pinned === undefined) return undefined;
  const annotations = { [PREDATES_SPREAD]: 'true' };
  for (const [ordinal, claim] of claims.entries()) {
    const isMarked = claim?.metadata.annotations?.[PREDATES_SPREAD] !== undefined;
    if (claim !== undefined && !isMarked && predatesSpread(claim, set))
      await api.patch(PERSISTENT_VOLUME_CLAIMS, places[ordinal]!, 'merge', {
        metadata: { annotations },
      });
  }
  return pinned;
}

/** A member that loses its node or is added later stays Pending, as configured. */
function predatesSpread(claim: PersistentVolumeClaim | undefined, set: StatefulSet): boolean {
  const isUpdating = set.status?.currentRevision !== set.status?.updateRevision;
  if (claim === undefined) return isUpdating;
  const { annotations, creationTimestamp = '' } = claim.metadata;
  const isReinstalled = creationTimestamp < (set.metadata.creationTimestamp ?? '');
  return (
    claim.status?.phase === 'Bound' &&
    (isUpdating || isReinstalled || annotations?.[PREDATES_SPREAD] !== undefined)
  );
}
