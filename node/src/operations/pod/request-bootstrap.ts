// The members' part of bootstrap.from: when no volume has data, the first pod records that the
// cluster awaits a restore, and the waiting pods start the Deployment that performs it
// (kubernetes/bootstrap-deployment.ts).
import { messageOf } from '../../foundation/base/index.ts';
import {
  bootstrapName,
  newestGeneration,
  placeholderRecord,
  scaleBootstrap,
} from '../kubernetes/index.ts';
import type { GatherDeps } from './gather.ts';
import type { StatusReporter } from './status-reporter.ts';
import { refuse, wait, type Decision, type Situation } from './situation.ts';
import { wantedMembers } from './stateful-set.ts';

const WAKE_INTERVAL_MS = 5_000;

/**
 * Replaces the decision to start empty, or to give up, when bootstrap.from is set. It never assumes
 * that a volume is empty.
 */
export function decideBootstrap(situation: Situation, members: number): Decision {
  const { ordinal, peers, replicas = 0 } = situation;
  const reason = 'bootstrap.from applies only when every volume is known to be empty';
  if (replicas < members) {
    return refuse(
      'AllVolumesEmpty',
      `${reason}, but the StatefulSet has ${replicas} of the ${members} configured members. Scale it to ${members}, or set members to ${replicas}`,
    );
  }
  const unknown = peers.filter(({ state }) => state.kind !== 'empty').map(({ name }) => name);
  if (unknown.length > 0)
    return wait('WaitingForPods', `${reason}; waiting for ${unknown.join(', ')}`);
  if (ordinal === 0) return { kind: 'bootstrap' };
  return wait('WaitingForFounder', 'the first pod requests the restore');
}

export function waitingForBootstrap({ name }: Situation): string {
  const deployment = bootstrapName(name.replace(/-\d+$/, ''));
  return `the cluster serves no clients until bootstrap.from is restored: see \`kubectl logs deployment/${deployment}\``;
}

/**
 * Changes nothing when a restore or recovery was requested after the situation was read.
 * @throws KubernetesError
 */
export async function requestBootstrap(
  { records, world, reporter }: GatherDeps & { readonly reporter: StatusReporter },
  { name, record: seen }: Situation,
): Promise<void> {
  const placeholder = placeholderRecord(seen, name, new Date(world.clock.wallMs()));
  if (seen === undefined) await records.create(placeholder);
  else
    await records.update((newest) =>
      newestGeneration(newest) === newestGeneration(seen) ? placeholder : undefined,
    );
  await reporter.info('BootstrapRequested', 'no volume has data: restoring bootstrap.from');
}

type WakerDeps = Pick<GatherDeps, 'api' | 'pods' | 'world' | 'logger'>;

/**
 * Called repeatedly while the cluster waits for it, because the Deployment may be scaling
 * itself down at the same moment.
 */
export class BootstrapWaker {
  private readonly deps: WakerDeps;
  private nextMs = -Infinity;

  constructor(deps: WakerDeps) {
    this.deps = deps;
  }

  /**
   * Never rejects.
   * @param setting without it, the Deployment has nothing to do
   */
  async wake(setting: 'bootstrapMembers' | 'checksBackups' = 'bootstrapMembers'): Promise<void> {
    const { api, pods, world, logger } = this.deps;
    const nowMs = world.clock.monotonicMs();
    if (nowMs < this.nextMs) return;
    this.nextMs = nowMs + WAKE_INTERVAL_MS;
    try {
      if ((await wantedMembers(api, pods))[setting] === undefined) return;
      await scaleBootstrap(api, { namespace: pods.namespace, name: pods.statefulSet }, 1);
    } catch (error) {
      logger.warn('failed to start the bootstrap Deployment; retrying', {
        error: messageOf(error),
      });
    }
  }
}
