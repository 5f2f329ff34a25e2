// Performs one write of a volume replacement. Each is conditional on the object that the plan saw, so
// a reconciler that acts on an outdated view gets a conflict.
import {
  PERSISTENT_VOLUME_CLAIMS as CLAIMS,
  PODS,
  RETIRING,
  SERVICES,
  STATEFUL_SETS,
  MOVING,
  lastPodOf,
  setStrategy,
  type ObjectMeta,
} from '../../kubernetes/index.ts';
import { claimName } from '../names.ts';
import type { ClientApi } from '../objects.ts';
import { wakeController } from '../pods.ts';
import { HANDOVER, generationMarks, newClaim } from './claims.ts';
import type { ClusterState } from './observe.ts';
import { standsInFor } from './upkeep.ts';
import type { Write } from './steps.ts';
import { sparePod } from './spare-pod.ts';

const SET_STATUS = { ...STATEFUL_SETS, subresource: 'status' };

/** @throws KubernetesError */
export async function write(
  api: ClientApi,
  state: ClusterState,
  step: Write,
  now: Date,
): Promise<unknown> {
  const { slot } = step;
  const { kit, set, spare } = state;
  const { namespace } = kit;
  const place = { namespace, name: claimName(kit, slot.ordinal) };
  const { resourceVersion = '', finalizers = [] } = slot.claim?.metadata ?? {};
  const released = finalizers.filter((one) => one !== HANDOVER);
  const change = (metadata: Pick<ObjectMeta, 'finalizers'> & { annotations?: object }) =>
    api.patch(CLAIMS, place, 'merge', { metadata: { ...metadata, resourceVersion } });
  const create = async () => {
    await api.create(CLAIMS, newClaim(state, slot.ordinal));
    await wakeController(api, kit, now);
  };
  switch (step.kind) {
    case 'annotate':
      return change({ annotations: step.marks });
    case 'use-revision':
      return useRevision(api, state, step.revision);
    case 'freeze-rollout':
      return setStrategy(api, kit, set, 'freeze');
    case 'resume-rollout':
      return setStrategy(api, kit, set, 'hold');
    case 'begin':
      return api.create(CLAIMS, newClaim(state, spare.ordinal, slot.ordinal));
    case 'create-spare-pod':
      return createSparePod(api, state);
    case 'mark-retiring':
      return change({ annotations: { [RETIRING]: 'true' } });
    case 'unmark':
      return change({ annotations: { [RETIRING]: null }, finalizers: released });
    case 'adopt-claim':
      return change({
        annotations: { ...generationMarks(kit), [MOVING]: 'true', [RETIRING]: null },
        finalizers: released,
      });
    case 'delete-pod':
      return api.delete(
        PODS,
        { namespace, name: slot.name },
        { uid: slot.pod?.metadata.uid ?? '' },
      );
    case 'delete-claim': {
      const held =
        slot === spare ? undefined : await change({ finalizers: [...released, HANDOVER] });
      return api.delete(CLAIMS, place, {
        resourceVersion: held?.metadata.resourceVersion ?? resourceVersion,
      });
    }
    case 'hand-over':
      // The first pod determines where the new volume is created.
      await useRevision(api, state, set.status?.updateRevision);
      await change({ finalizers: released });
      return create();
    case 'create-claim':
      return create();
  }
}

async function createSparePod(api: ClientApi, { kit, set, spare }: ClusterState): Promise<unknown> {
  const name = set.spec?.serviceName ?? '';
  const owner = await api.find(SERVICES, { namespace: kit.namespace, name });
  if (owner === undefined) throw new Error(`Service ${name} does not exist`);
  const placement = lastPodOf(spare.claim)?.placement;
  return api.apply(PODS, sparePod(kit, set, owner, standsInFor(spare), placement));
}

async function useRevision(api: ClientApi, { kit, set }: ClusterState, currentRevision?: string) {
  if (set.status?.currentRevision === currentRevision) return;
  const metadata = { resourceVersion: set.metadata.resourceVersion };
  await api.patch(SET_STATUS, kit, 'merge', { metadata, status: { currentRevision } });
}

/** Describes a write that has been performed. */
export function textOf({ kit, spare }: ClusterState, { kind, slot }: Write): string {
  const { size, class: storageClass } = kit.storage;
  const claim = claimName(kit, slot.ordinal);
  const wanted = `${size}, ${storageClass === undefined ? 'the default class' : `class ${storageClass}`}`;
  switch (kind) {
    case 'annotate':
      return `record the state of volume ${claim}`;
    case 'use-revision':
      return `select the pod template that can use the volume of ${slot.name}`;
    case 'freeze-rollout':
      return `hold the rolling update, because the new placement may exclude the volume of ${slot.name}`;
    case 'resume-rollout':
      return 'release the rolling update';
    case 'begin':
      return `replace the volume of ${slot.name} (${wanted}): add the temporary member ${spare.name}`;
    case 'create-spare-pod':
      return `create the pod of the temporary member ${slot.name}`;
    case 'mark-retiring':
      return `mark volume ${claim} for replacement`;
    case 'unmark':
      return `keep volume ${claim}`;
    case 'adopt-claim':
      return `keep the empty volume ${claim}, which is as configured`;
    case 'delete-pod':
      return `stop ${slot.name}`;
    case 'delete-claim':
      return `delete the ${slot === spare ? 'temporary' : 'old'} volume ${claim}`;
    case 'hand-over':
    case 'create-claim':
      return `create the new volume ${claim} (${wanted})`;
  }
}
