// The members' part of keeping a new cluster from starting empty beside its backups. They have no
// credentials for the destination, so the first pod records that it is about to bootstrap, and waits
// until the bootstrap Deployment has looked there (cli/bootstrap.ts).
import { bootstrapName, placeholderRecord } from '../kubernetes/index.ts';
import type { GatherDeps } from './gather.ts';
import { refuse, wait, type Decision, type Situation } from './situation.ts';

export const CHECKING_BACKUPS = 'CheckingBackups';

/** Replaces only decisions of a pod without data, before any member has run. */
export function withBackupCheck(
  decision: Decision,
  { name, record, disk, checksBackups }: Situation,
): Decision {
  if (checksBackups !== true || disk.kind === 'data') return decision;
  if (record === undefined)
    return decision.kind === 'create' ? { kind: 'check-backups' } : decision;
  const cluster = name.replace(/-\d+$/, '');
  if (record.hold === 'unchecked')
    return wait(
      CHECKING_BACKUPS,
      `a new cluster starts only once backup.destination is known to have no backups of its name: see \`kubectl logs deployment/${bootstrapName(cluster)}\`. To start without that check, set backup.startEmpty`,
    );
  if (record.hold === 'backups')
    return refuse(
      'BackupsFound',
      `no volume has data, but backup.destination has backups of this cluster, so it will not start empty. To restore them, run \`kubectl binnacle restore\` or set bootstrap.from. To start empty, set backup.startEmpty. After changing the destination or attaching other volumes, delete ConfigMap ${cluster}-cluster`,
    );
  return decision;
}

/** @throws KubernetesError */
export async function requestBackupCheck(
  { records, world }: GatherDeps,
  name: string,
): Promise<void> {
  const now = new Date(world.clock.wallMs());
  const { placeholderGeneration: _, ...record } = placeholderRecord(undefined, name, now);
  await records.create({ ...record, hold: 'unchecked' });
}
