// Whose a backup is. Clusters may share a destination: each counts, deletes and restores its own.
import { BackupError } from './errors.ts';
import type { Manifest } from './manifest.ts';

/** What a cluster keeps through restores and a new founding, which both change its id. */
export interface Owner {
  readonly name: string;
  /** In Kubernetes, where each namespace may have a cluster of that name. */
  readonly namespace?: string | undefined;
}

/** `shop`, in Kubernetes `db/shop`. */
export function ownerText({ name, namespace }: Owner): string {
  return namespace === undefined ? name : `${namespace}/${name}`;
}

export function isOwnedBy({ cluster }: Manifest, owner: Owner): boolean {
  return ownerText(cluster) === ownerText(owner);
}

/**
 * The backups to choose from where the operator named none: the owner's; where no owner is known, those of the only one that has any.
 * @throws BackupError NotFound when all are another's, or it is not clear whose are meant
 */
export function backupsToChooseFrom(
  backups: readonly Manifest[],
  owner: Owner | undefined,
  destination: string,
): readonly Manifest[] {
  const owners = [...new Set(backups.map(({ cluster }) => ownerText(cluster)))];
  if (owner === undefined) {
    if (owners.length < 2) return backups;
    throw new BackupError(
      'NotFound',
      `there are backups of several clusters at ${destination} (${owners.join(', ')}): say whose is meant with --cluster-name, or which one with --name`,
    );
  }
  const own = backups.filter((backup) => isOwnedBy(backup, owner));
  if (own.length > 0 || backups.length === 0) return own;
  throw new BackupError(
    'NotFound',
    `there is no backup of ${ownerText(owner)} at ${destination}, only of ${owners.join(', ')}: a backup of another cluster, or from before this one got its name, is taken when it is named with --name ('binnacle backup list' has the names)`,
  );
}
