// A restore, from top to bottom: list the destination, select a point, and write that point to one
// of three targets. Each target shows its plan before it changes anything. docs/design/backup.md
// describes the steps.
import {
  identifyCluster,
  isBackupError,
  isOwnedBy,
  loadArchive,
  ownerText,
  requirePrimary,
  type ArchiveCatalog,
  type Identity,
  type Owner,
} from '../backup/index.ts';
import { newerUnderOtherName } from '../backup/catalog.ts';
import { openClient, type ClusterAccess } from '../cluster-access/index.ts';
import { restoreOverCluster } from './in-place/over-cluster.ts';
import { restoreNewCluster } from './new-cluster/new-cluster.ts';
import { findRestorePoint, scopeOf, type RestorePoint } from './point-in-time/restore-point.ts';
import { findUndoPoint } from './point-in-time/undo.ts';
import { verifiedPoint } from './point-in-time/unverified.ts';
import { restorePrefix } from './prefix/restore-prefix.ts';
import { findKeysUndo } from './prefix/undo.ts';
import type { Operator, Outcome, RestoreRequest } from './request.ts';

const ORIGIN_TIMEOUT_MS = 1_000;

/** @throws BackupError, ConfigError, Error */
export async function restore(request: RestoreRequest, operator: Operator): Promise<Outcome> {
  const { source, choice, target, isPlanOnly } = request;
  if (target.kind !== 'new-cluster') await requireServing(target.access);
  const catalog = await loadArchive(source.destination, scopeOf(choice));
  if (target.kind === 'in-place' && target.isUndo) {
    const undo = await findKeysUndo(source, catalog, target, choice.name);
    if (undo !== undefined)
      return restorePrefix(
        { source, catalog, point: undo.point, isPlanOnly, operator },
        undo.target,
        choice,
      );
  }
  const owner = choice.owner ?? defaultOwner(request, catalog);
  const owned = { ...choice, owner, running: await runningCluster(request, catalog, owner) };
  const point = request.point ?? (await selectPoint({ ...request, choice: owned }, catalog));
  const selected = { source, catalog, point, isPlanOnly, operator };
  if (target.kind === 'new-cluster') return restoreNewCluster(selected, target);
  if (target.kind === 'prefix') return restorePrefix(selected, target, owned);
  return restoreOverCluster(selected, target);
}

/** The later steps report a cluster that is unreachable. */
async function requireServing(access: ClusterAccess): Promise<void> {
  using client = openClient(access);
  requirePrimary(
    await client.archive.origin({ timeoutMs: ORIGIN_TIMEOUT_MS }).catch(() => undefined),
  );
}

/** Undefined if the operator has named what to restore, or the target has no data to compare. */
async function runningCluster(
  { choice, target }: RestoreRequest,
  catalog: ArchiveCatalog,
  owner: Owner | undefined,
): Promise<Identity | undefined> {
  if (target.kind === 'new-cluster' || owner === undefined) return undefined;
  if ((choice.name ?? choice.timeline ?? choice.owner) !== undefined) return undefined;
  if (target.kind === 'in-place' && (target.isUndo || target.requiresEmpty)) return undefined;
  const access = { ...target.access, name: owner.name };
  const cluster = await identifyCluster(access, catalog).catch((error: unknown): undefined => {
    // Pods whose volumes are all empty wait for a restore without serving.
    const mayBeLost = target.kind === 'in-place' && access.kind === 'kubernetes';
    if (!mayBeLost || !isBackupError(error, 'Source')) throw error;
  });
  return cluster?.isEmpty === false ? cluster.identity : undefined;
}

async function selectPoint(
  request: RestoreRequest,
  catalog: ArchiveCatalog,
): Promise<RestorePoint> {
  const { source, choice, target } = request;
  if (target.kind === 'in-place' && target.isUndo) return findUndoPoint(source, catalog, target);
  const point = await verifiedPoint(source, catalog, choice, (known) =>
    findRestorePoint(source, known, choice),
  );
  const other = newerUnderOtherName(catalog, choice, point.backup);
  if (other === undefined || other.content.revision <= point.revision) return point;
  const warning = `the newer backup ${other.name} has this cluster's ID, but was saved under the name ${ownerText(other.cluster)}, and is not used. Select it with --name`;
  return { ...point, warnings: [...point.warnings, warning] };
}

/**
 * A new cluster that has no backups of its own is a clone of the only cluster at the destination.
 */
function defaultOwner(
  { owner, target }: RestoreRequest,
  { backups }: ArchiveCatalog,
): Owner | undefined {
  const hasBackups = (one: Owner): boolean => backups.some((backup) => isOwnedBy(backup, one));
  const name = target.kind === 'new-cluster' ? undefined : target.access.formerName;
  if (owner && name && !hasBackups(owner) && hasBackups({ name })) return { name };
  const isEmpty = target.kind === 'in-place' && target.requiresEmpty;
  const isClone = isEmpty && owner && !hasBackups(owner);
  return isClone ? undefined : owner;
}
