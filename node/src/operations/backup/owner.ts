// Backup ownership. Clusters can share a destination, and each one counts, prunes and restores only
// its own backups.
import { BackupError } from './errors.ts';

/**
 * Identifies a cluster across restores and a new bootstrap, both of which change its cluster ID.
 */
export interface Owner {
  readonly name: string;
  /** Set on Kubernetes, where clusters in different namespaces can have the same name. */
  readonly namespace?: string | undefined;
}

/** `shop`, or `db/shop` on Kubernetes. */
export function ownerText({ name, namespace }: Owner): string {
  return namespace === undefined ? name : `${namespace}/${name}`;
}

export function ownerOfText(text: string): Owner {
  const slash = text.indexOf('/');
  return { name: text.slice(slash + 1), namespace: slash < 0 ? undefined : text.slice(0, slash) };
}

interface Owned {
  readonly cluster: Owner;
}

export function isOwnedBy({ cluster }: Owned, owner: Owner): boolean {
  return ownerText(cluster) === ownerText(owner);
}

/** Without an owner, returns those of all clusters. */
export function ownedBy<T extends Owned>(all: readonly T[], owner: Owner | undefined): T[] {
  return all.filter((one) => owner === undefined || isOwnedBy(one, owner));
}

/**
 * Returns the candidates when no backup is named: the owner's backups or, if the owner is unknown,
 * those of the only cluster that has any.
 * @throws BackupError NotFound if all backups belong to other clusters, or the owner is ambiguous
 */
export function backupsToChooseFrom<Backup extends Owned>(
  backups: readonly Backup[],
  owner: Owner | undefined,
  destination: string,
): readonly Backup[] {
  const owners = [...new Set(backups.map(({ cluster }) => ownerText(cluster)))];
  if (owner === undefined) {
    if (owners.length < 2) return backups;
    throw new BackupError(
      'NotFound',
      `${destination} contains backups of several clusters (${owners.join(', ')}): select a cluster with --cluster-name or a backup with --name`,
    );
  }
  const own = backups.filter((backup) => isOwnedBy(backup, owner));
  if (own.length > 0 || backups.length === 0) return own;
  throw new BackupError(
    'NotFound',
    `no backup of ${ownerText(owner)} found at ${destination}, only of ${owners.join(', ')}. To use a backup of another cluster, or one taken before this cluster was renamed, select it with --name (see 'binnacle backup list')`,
  );
}
