// The part of the startup decision that concerns a standby.
import { NEW_STANDBY } from '../standby-state/index.ts';
import { isStandby, placeholderRecord } from '../kubernetes/index.ts';
import type { GatherDeps } from './gather.ts';
import type { Decision, Situation } from './situation.ts';

/** Replaces the decisions that would start a member on a standby, or an empty cluster in its place. */
export function withStandby(
  decision: Decision,
  { record }: Situation,
  { hasCopy, hasSource }: { readonly hasCopy: boolean; readonly hasSource: boolean },
): Decision {
  if (record !== undefined) return isStandby(record) || hasCopy ? { kind: 'follow' } : decision;
  return ['create', 'check-backups'].includes(decision.kind) && (hasCopy || hasSource)
    ? { kind: 'create-standby' }
    : decision;
}

/** @throws KubernetesError */
export async function createStandby({ records, world }: GatherDeps, name: string): Promise<void> {
  const { placeholderGeneration: _, ...record } = placeholderRecord(
    undefined,
    name,
    new Date(world.clock.wallMs()),
  );
  await records.create({ ...record, state: 'founded', standby: NEW_STANDBY });
}
