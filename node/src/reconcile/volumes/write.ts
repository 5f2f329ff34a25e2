// Performs one write of a volume replacement. Each is conditional on the object that the plan saw, so
// a job that acts on an outdated view gets a conflict.
import {
  PERSISTENT_VOLUME_CLAIMS as CLAIMS,
  PODS,
  RETIRING,
  SERVICES,
  STATEFUL_SETS,
  type KubernetesApi,
  type ObjectMeta,
} from '../../kubernetes/index.ts';
import { claimName } from '../names.ts';
import type { ClientApi } from '../objects.ts';
import { REFRESH } from '../pods.ts';
import { HANDOVER, generationMarks, newClaim } from './claims.ts';
import type { VolumeState } from './observe.ts';
import { standsInFor, type Write } from './plan.ts';
import { sparePod } from './spare-pod.ts';

export type VolumeApi = ClientApi & Pick<KubernetesApi, 'list'>;

/** @throws KubernetesError */
export async function write(
  api: VolumeApi,
  state: VolumeState,
  { kind, slot }: Write,
  now: Date,
): Promise<unknown> {
  const { kit, set, spare } = state;
  const { namespace } = kit;
  const place = { namespace, name: claimName(kit, slot.ordinal) };
  const { resourceVersion = '', finalizers = [] } = slot.claim?.metadata ?? {};
  const released = finalizers.filter((one) => one !== HANDOVER);
  const change = (metadata: Pick<ObjectMeta, 'finalizers'> & { annotations?: object }) =>
    api.patch(CLAIMS, place, 'merge', { metadata: { ...metadata, resourceVersion } });
  const create = async () => {
    await api.create(CLAIMS, newClaim(kit, slot.ordinal));
    // The StatefulSet controller does not watch claims, and has been backing off.
    const annotations = { [REFRESH]: now.toISOString() };
    await api.patch(STATEFUL_SETS, { namespace, name: kit.name }, 'merge', {
      metadata: { annotations },
    });
  };
  switch (kind) {
    case 'begin':
      return api.create(CLAIMS, newClaim(kit, spare.ordinal, slot.ordinal));
    case 'create-spare-pod': {
      const owner = await api.find(SERVICES, { namespace, name: set.spec?.serviceName ?? '' });
      if (owner === undefined) throw new Error(`Service ${set.spec?.serviceName} does not exist`);
      return api.apply(PODS, sparePod(kit, set, owner, standsInFor(spare)));
    }
    case 'mark-retiring':
      return change({ annotations: { [RETIRING]: 'true' } });
    case 'unmark':
      return change({ annotations: { [RETIRING]: null }, finalizers: released });
    case 'adopt-claim':
      return change({
        annotations: { ...generationMarks(kit), [RETIRING]: null },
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
      await change({ finalizers: released });
      return create();
    case 'create-claim':
      return create();
  }
}

/** Describes a write that has been performed. */
export function textOf({ kit, spare }: VolumeState, { kind, slot }: Write): string {
  const { size, class: storageClass } = kit.storage;
  const claim = claimName(kit, slot.ordinal);
  const wanted = `${size}, ${storageClass === undefined ? 'the default class' : `class ${storageClass}`}`;
  switch (kind) {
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
