// Reads who last had access to a cluster that is gone, from the newest state at its destination.
import type { ArchiveCatalog } from '../../backup/archive/catalog.ts';
import type { ArchiveSource } from '../../backup/archive/ranges.ts';
import { Lineages, dateMsOf, type Instance } from '../../backup/index.ts';
import { BackupError, isBackupError } from '../../backup/errors.ts';
import { instanceOf, type Manifest } from '../../backup/manifest.ts';
import type { Accounts } from '../../../foundation/wire/gen/archive.ts';
import { plainPoint } from '../point-in-time/search.ts';
import { findRestorePoint, type RestorePoint } from '../point-in-time/restore-point.ts';
import { withStateAt } from '../point-in-time/restored-state.ts';
import type { Restore } from '../request.ts';

export interface LastAccess {
  /** Undefined if no state after the point can be read. */
  readonly accounts: Accounts | undefined;
  /** Also known from a manifest whose data is unreadable. */
  readonly wasAuthEnabled: boolean;
  readonly warnings: readonly string[];
}

/** A backup, or the end of a timeline. */
interface State {
  readonly label: string;
  /** The revision orders the states of one instance. Access also changes within a revision. */
  readonly order: readonly [instance: number, revision: number, timeMs: number];
  /** The newest backup that the state builds on. */
  readonly backup: Manifest | undefined;
  readonly select: () => Promise<RestorePoint>;
}

const UNREADABLE = ['Damaged', 'NotFound', 'Key'];

type Selected = Pick<Restore, 'source' | 'catalog' | 'point'>;

const compare = ({ order: a }: Pick<State, 'order'>, { order: b }: Pick<State, 'order'>): number =>
  a[0] - b[0] || a[1] - b[1] || a[2] - b[2];

/**
 * A damaged state is skipped, because it is often the reason for restoring an earlier one.
 * @param isRequired fails if only a missing key hides the users
 * @throws BackupError Key, Destination
 */
export async function lastAccess(selected: Selected, isRequired: boolean): Promise<LastAccess> {
  const { source, catalog, point } = selected;
  const { backup, log } = point;
  // A replay to a revision ends before `log.end`, at an unknown time.
  const order: State['order'] = log
    ? [0, log.revision ?? log.end.revision, log.revision === undefined ? log.end.timeMs : 0]
    : [0, backup.content.revision, dateMsOf(catalog, backup)];
  const later = statesOf(source, catalog, backup).filter((one) => compare(one, { order }) > 0);
  return firstReadable(source, later, isRequired);
}

/**
 * For the cluster that `backup` was taken of, including that backup.
 * @throws BackupError Key, Destination
 */
export const newestAccess = (source: ArchiveSource, catalog: ArchiveCatalog, backup: Manifest) =>
  firstReadable(source, statesOf(source, catalog, backup), false);

async function firstReadable(
  source: ArchiveSource,
  states: readonly State[],
  isRequired: boolean,
): Promise<LastAccess> {
  const wasAuthEnabled = states[0]?.backup?.isAuthEnabled === true;
  const warnings: string[] = [];
  for (const state of states) {
    try {
      const accounts = await accountsAt(source, state);
      const isNewest = state === states[0];
      return {
        accounts,
        wasAuthEnabled: accounts.isEnabled || (wasAuthEnabled && !isNewest),
        warnings,
      };
    } catch (error) {
      if (!isBackupError(error) || !UNREADABLE.includes(error.code)) throw error;
      const problem = `cannot read the users of ${state.label}: ${error.message}`;
      if (error.code === 'Key' && isRequired && state.backup?.isAuthEnabled === true)
        throw new BackupError(
          'Key',
          `${problem}. Without it, add --restore-auth to restore the users of the selected point`,
        );
      warnings.push(`${problem}. Changes of access that only it has are lost`);
    }
  }
  return { accounts: undefined, wasAuthEnabled, warnings };
}

async function accountsAt(source: ArchiveSource, { label, select }: State): Promise<Accounts> {
  source.note?.(`reading the newest users and roles from ${label}`);
  return withStateAt(source, await select(), ({ auth }) => Promise.resolve(auth.records.accounts));
}

/** The states of the backup's cluster, and of those that succeeded it. Newest first. */
function statesOf(source: ArchiveSource, catalog: ArchiveCatalog, backup: Manifest): State[] {
  const lineages = new Lineages(catalog, backup.cluster);
  const own = lineages.instances.find(({ id }) => id === instanceOf(backup));
  if (own === undefined || backup.reason === 'imported') return [];
  const successors = lineages.lineageOf(own).filter((one) => lineages.precedes(own, one));
  const instances = [own, ...successors.toSorted((a, b) => a.sinceMs - b.sinceMs)];
  const rankOf = (one: Manifest): number => instances.findIndex(({ id }) => id === instanceOf(one));

  const ofBackup = (one: Manifest): State => ({
    label: `backup ${one.name}`,
    order: [rankOf(one), one.content.revision, dateMsOf(catalog, one)],
    backup: one,
    select: () => Promise.resolve(plainPoint(one)),
  });
  const ofTimelines = (instance: Instance, rank: number): State[] =>
    lineages
      .timelinesOf(instance)
      .filter(({ ranges }) => ranges.length > 0)
      .map(({ id, end, bases }) => ({
        label: `timeline ${id}`,
        order: [rank, end.revision, end.timeMs],
        backup: bases.at(-1),
        select: () => findRestorePoint(source, catalog, { timeline: id, allowUnverified: true }),
      }));
  const states = instances.flatMap((instance, rank) => [
    ...instance.backups.filter(({ failed }) => failed === null).map(ofBackup),
    ...ofTimelines(instance, rank),
  ]);
  return states.toSorted((a, b) => compare(b, a));
}
