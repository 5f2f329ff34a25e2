// Performs one write of a volume replacement. Each is conditional on the object that the plan saw,
// so a reconciler that acts on an outdated view gets a conflict.
import { assertUnchanged } from '../fence.ts';
import { claimName } from '../../kubernetes/object-names.ts';
import {
  PERSISTENT_VOLUME_CLAIMS as CLAIMS,
  PODS,
  RETIRING,
  SERVICES,
  MOVING,
  isReady,
  type ObjectMeta,
  type ApplyingApi,
} from '../../kubernetes/index.ts';
import { wakeController } from '../pods.ts';
import { HANDOVER, generationMarks, newClaim } from './claims.ts';
import type { ClusterState, Observed } from '../observation/observe.ts';
import { standsInFor } from './upkeep.ts';
import type { Write } from './steps.ts';
import { controlledBy, replicaPod, sparePod } from './own-pods.ts';

/** @throws KubernetesError */
export async function write(
  api: ApplyingApi,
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
  const pod = { namespace, name: slot.name };
  const seen = { resourceVersion: slot.pod?.metadata.resourceVersion ?? '' };
  const setOwner = (ownerReferences: readonly object[]) =>
    api.patch(PODS, pod, 'merge', { metadata: { ...seen, ownerReferences } });
  switch (step.kind) {
    case 'annotate':
      return change({ annotations: step.marks });
    case 'detach-pod':
      return setOwner(controlledBy('Service', await headlessService(api, state)));
    case 'attach-pod':
      return setOwner(controlledBy('StatefulSet', set));
    case 'create-pod':
      if (slot.pod) await api.delete(PODS, pod, seen);
      return api.apply(PODS, replicaPod(state, slot, step.source));
    case 'begin':
      return api.create(CLAIMS, newClaim(state, spare.ordinal, slot.ordinal));
    case 'create-spare-pod':
      return api.apply(
        PODS,
        sparePod(state, await headlessService(api, state), standsInFor(spare)),
      );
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
      if (slot.pod && isReady(slot.pod)) await assertUnchanged(api, state, slot, now);
      return api.delete(PODS, pod, seen);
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

export async function headlessService(api: ApplyingApi, { kit, set }: Observed) {
  const name = set.spec?.serviceName ?? '';
  const found = await api.find(SERVICES, { namespace: kit.namespace, name });
  if (found === undefined) throw new Error(`Service ${name} does not exist`);
  return found;
}

/** Describes a write that has been performed. */
export function textOf({ kit, spare }: ClusterState, { kind, slot }: Write): string {
  const { size, class: storageClass } = kit.storage;
  const claim = claimName(kit, slot.ordinal);
  const wanted = `${size}, ${storageClass === '' ? 'the default class' : `class ${storageClass}`}`;
  switch (kind) {
    case 'annotate':
      return `record the state of volume ${claim}`;
    case 'detach-pod':
      return `detach ${slot.name} from the StatefulSet, because it has the wrong template`;
    case 'attach-pod':
      return `return ${slot.name} to the StatefulSet`;
    case 'create-pod':
      return `create ${slot.name} from the template that can use its volume`;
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
      return `stop ${slot.name} for the replacement of a volume`;
    case 'delete-claim':
      return `delete the ${slot === spare ? 'temporary' : 'old'} volume ${claim}`;
    case 'hand-over':
    case 'create-claim':
      return `create the new volume ${claim} (${wanted})`;
  }
}
