// When the cluster has no data, Deployment R-bootstrap restores bootstrap.from, or else looks for
// backups of the cluster's name. It scales itself to zero when there is nothing to do, and members
// scale it up again when they need it. Its manifest has no replicas, so neither is drift.
// R-bootstrap-secondary looks at backup.secondary in the same way, when R-bootstrap scales it up. It
// is a separate pod, so that no pod has the credentials or the volumes of both destinations.
import type { KubernetesApi } from './api.ts';
import { DEPLOYMENTS } from './resources.ts';

/**
 * Annotation of the StatefulSet while bootstrap.from is set: how many pods must report an empty
 * volume before it applies.
 */
export const BOOTSTRAP_MEMBERS = 'binnacle.dev/bootstrap-members';

/** Annotation of the StatefulSet while backups are enabled, unless backup.startEmpty is set. */
export const CHECKS_BACKUPS = 'binnacle.dev/checks-backups';

/** backup.secondary is checked only after backup.destination, which also has the archive. */
export const BACKUP_HOLDS = [
  'unchecked',
  'backups',
  'secondary-unchecked',
  'secondary-backups',
] as const;
export type BackupHold = (typeof BACKUP_HOLDS)[number];

export const isBackupHold = (value: unknown): value is BackupHold =>
  BACKUP_HOLDS.some((hold) => hold === value);

export const bootstrapName = (cluster: string, isSecondary = false): string =>
  `${cluster}-bootstrap${isSecondary ? '-secondary' : ''}`;

/** @throws KubernetesError */
export async function scaleBootstrap(
  api: Pick<KubernetesApi, 'patch'>,
  {
    namespace,
    name,
    isSecondary,
  }: { readonly namespace: string; readonly name: string; readonly isSecondary?: boolean },
  replicas: 0 | 1,
): Promise<void> {
  const scale = { ...DEPLOYMENTS, subresource: 'scale' };
  await api.patch(scale, { namespace, name: bootstrapName(name, isSecondary) }, 'merge', {
    spec: { replicas },
  });
}
