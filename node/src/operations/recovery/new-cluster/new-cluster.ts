// A restore into the data directories of a new cluster. It overwrites nothing, so it needs no
// confirmation.
import {
  highestRevision,
  issuedRevisions,
  tagOf,
  type IssuedRevision,
} from '../../backup/index.ts';
import { editDatabase } from '../access/edit-database.ts';
import { lastAccess } from '../access/last-access.ts';
import { withSnapshotFile } from '../point-in-time/restored-state.ts';
import { tryRecordRevision } from '../record-revision.ts';
import type { NewClusterTarget, Outcome, Restore } from '../request.ts';
import { checkNewCluster, restoreNew } from './data-dirs.ts';

type Source = Pick<Restore, 'source' | 'catalog' | 'point'>;

/** No deployment tool is known to manage the new cluster. */
const UNMANAGED = { hasClients: false, ledger: undefined, certificateUser: undefined };

export async function restoreNewCluster(
  restore: Restore,
  target: NewClusterTarget,
): Promise<Outcome> {
  const { source, catalog, operator } = restore;
  await checkNewCluster(target);
  const { point, bump, edit, record } = await forwardChanges(restore, target);
  const hasArchive = catalog.timelines.length > 0;
  const plan = { kind: 'new-cluster', point, bump, hasArchive } as const;
  if (restore.isPlanOnly) {
    const { state, auth } = await withSnapshotFile(source, point, edit, (built) =>
      Promise.resolve(built),
    );
    operator.showPlan({ ...plan, state, auth });
    return { kind: 'planned' };
  }
  operator.showPlan(plan);
  const restored = await restoreNew(source, point, { ...target, revisionBump: bump }, edit);
  await record(restored.revision);
  return { kind: 'new-cluster', point, ...restored, dataDirs: target.dataDirs };
}

/**
 * What the destination requires of the new cluster's revision and users. Changes nothing itself.
 * @throws BackupError
 */
export async function forwardChanges(restore: Source, target: NewClusterTarget) {
  const { source, point } = restore;
  const bump = bumpOf(restore, target, await issuedRevisions(source.destination));
  const last = await lastAccess(restore, !target.restoresAuth);
  return {
    point: { ...point, warnings: [...point.warnings, ...last.warnings] },
    bump,
    edit: (database: string) =>
      editDatabase(database, {
        ...target,
        ...UNMANAGED,
        newest: target.restoresAuth ? undefined : last.accounts,
        wasAuthEnabled: last.wasAuthEnabled,
        saltSeed: `${point.backup.snapshot.sha256} ${target.initialCluster}`,
      }),
    record: async (revision: number): Promise<void> => {
      if (bump > 0)
        await tryRecordRevision(source, revision, idOf(restore, target), target.dataDirs.keys());
    },
  };
}

/** The same for the commands that each restore one member of a cluster. */
function idOf({ point }: Source, { initialCluster, token }: NewClusterTarget): string {
  return [point.backup.name, initialCluster.split(',').toSorted(), token].join(' ');
}

/**
 * By default, the jump passes every revision at the destination, including those of earlier restores. It is a
 * multiple of the default, so that members which are restored separately get the same one while the
 * source keeps writing.
 */
function bumpOf(
  restore: Source,
  target: NewClusterTarget,
  issued: readonly IssuedRevision[],
): number {
  const { catalog, point } = restore;
  const bump = target.revisionBump;
  if (target.isBumpExact) return bump;
  const bumpsTo = (revision: number): number => Math.max(revision - point.revision, 0) / bump;
  const last = issued.filter(({ revision }) => revision === issued.at(-1)?.revision);
  const members = [...target.dataDirs.keys()].map(tagOf);
  const isOfOtherMember = (one: IssuedRevision): boolean =>
    one.restore === tagOf(idOf(restore, target)) && !members.includes(one.member);
  if (last[0] !== undefined && last.every(isOfOtherMember))
    return bump * Math.max(Math.round(bumpsTo(last[0].revision)), 1);

  const { backups, timelines } = catalog;
  const raised = [
    ...last.map(({ revision }) => revision),
    // A safety backup is the last one before a restore raised the revision.
    ...backups.flatMap(({ restore: link, content }) => (link ? content.revision + bump : [])),
  ];
  const highest = highestRevision(catalog);
  const archived = timelines.length > 0 ? Math.ceil(bumpsTo(highest)) : 0;
  return bump * (1 + Math.max(archived, Math.round(bumpsTo(Math.max(highest, ...raised)))));
}
