// The members' part of keeping a new cluster from starting empty beside its backups. They have no
// credentials for the destinations, so the first pod records that it is about to bootstrap, and waits
// until the bootstrap Deployments have looked there (cli/bootstrap.ts).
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
  const { hold } = record;
  if (hold === undefined) return decision;
  const isSecondary = hold === 'secondary-unchecked' || hold === 'secondary-backups';
  const destination = isSecondary ? 'backup.secondary.destination' : 'backup.destination';
  if (hold === 'unchecked' || hold === 'secondary-unchecked')
    return wait(
      CHECKING_BACKUPS,
      `a new cluster starts only once ${destination} is known to have no backups of its name: see \`kubectl logs deployment/${bootstrapName(cluster, isSecondary)}\`. To start without that check, set backup.startEmpty`,
    );
  // bootstrap.from with `kind: backup` would read the first destination.
  const restore = isSecondary
    ? '`kubectl binnacle restore --secondary`'
    : '`kubectl binnacle restore` or set bootstrap.from';
  return refuse(
    'BackupsFound',
    `no volume has data, but ${destination} has backups of this cluster, so it will not start empty. To restore them, run ${restore}. To start empty, set backup.startEmpty. After changing the destination or attaching other volumes, delete ConfigMap ${cluster}-cluster`,
  );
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
