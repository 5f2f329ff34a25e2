// A restore into the data directories of a new cluster. It overwrites nothing, so it needs no
// confirmation.
import { highestRevision } from '../../backup/index.ts';
import { wasAuthEnabledSince } from '../access/keep-auth.ts';
import { accessEditor } from '../access/restored-access.ts';
import { rehearse, withSnapshotFile } from '../point-in-time/restored-state.ts';
import type { NewClusterTarget, Outcome, Restore } from '../request.ts';
import { checkNewCluster, restoreNew } from './data-dirs.ts';

/** No deployment tool is known to manage the new cluster. */
const UNMANAGED = {
  hasClients: false,
  ledger: undefined,
  isOwnBackup: true,
  certificateUser: undefined,
};

export async function restoreNewCluster(
  restore: Restore,
  target: NewClusterTarget,
): Promise<Outcome> {
  const { source, catalog, point, operator } = restore;
  const bump = bumpOf(restore, target);
  const cluster = { ...target, revisionBump: bump };
  const hasArchive = catalog.timelines.length > 0;
  const plan = { kind: 'new-cluster', point, bump, hasArchive } as const;
  const editAccess =
    !target.disablesAuth && wasAuthEnabledSince(catalog, point)
      ? accessEditor({ ...UNMANAGED, keepsAuth: true, login: target.login })
      : undefined;
  if (restore.isPlanOnly) {
    await checkNewCluster(cluster);
    const { state, auth } = editAccess
      ? await withSnapshotFile(source, point, editAccess, (built) => Promise.resolve(built))
      : { state: await rehearse(source, point), auth: undefined };
    operator.showPlan({ ...plan, state, auth });
    return { kind: 'planned' };
  }
  operator.showPlan(plan);
  const { revision, state } = await restoreNew(source, point, cluster, editAccess);
  return { kind: 'new-cluster', point, state, revision, dataDirs: target.dataDirs };
}

/**
 * By default, the jump passes every revision at the destination, including those of earlier restores. It is a
 * multiple of the default, so that members which are restored separately get the same one while the
 * source keeps writing.
 */
function bumpOf({ catalog, point }: Restore, target: NewClusterTarget): number {
  const bump = target.revisionBump;
  if (target.isBumpExact) return bump;
  const { backups, timelines } = catalog;
  // A safety backup is the last one before a restore raised the revision.
  const raised = backups.flatMap(({ restore, content }) =>
    restore ? content.revision + bump : [],
  );
  const bumpsTo = (revision: number): number => Math.max(revision - point.revision, 0) / bump;
  const highest = highestRevision(catalog);
  const archived = timelines.length > 0 ? Math.ceil(bumpsTo(highest)) : 0;
  return bump * (1 + Math.max(archived, Math.round(bumpsTo(Math.max(highest, ...raised)))));
}
