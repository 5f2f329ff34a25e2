// Formats the plans of restores that replace all data.
import type { RestorePlan } from '../../../operations/recovery/index.ts';
import {
  countText,
  notArchivedText,
  pointRows,
  stateRows,
  tableText,
  type PlanOf,
  type PlanSubject,
  type Row,
} from './point-text.ts';

/** @param safety the destination of the safety backup; undefined if none is taken */
export function planText(
  plan: RestorePlan,
  subject: PlanSubject,
  safety: string | undefined,
  undoFlags = '--undo',
): string {
  const { cluster, participants, absent } = plan;
  const names = participants.map(({ name }) => name).join(', ');
  const rows: Row[] = [
    ...pointRows(subject),
    ...stateRows(subject),
    ['now', `revision ${plan.now.revision}, ${plan.now.keys ?? 'an unknown number of'} keys`],
    ['lost', lostText(plan, subject)],
    ['afterwards', afterwardsText(plan)],
    ['members', `${names}: each restarts on the restored data and keeps a copy of its old data`],
    ...absent.map(({ name, reason }): Row => [
      'absent',
      `${name} (${reason}): not part of the restored cluster`,
    ]),
    [
      'safety',
      safety === undefined
        ? 'NO backup of the current state is taken'
        : `the current state is first backed up to ${safety}; restore ${undoFlags} returns to it`,
    ],
  ];
  return tableText(`Restore over the running cluster ${cluster}`, rows);
}

export function lostPlanText(subject: PlanOf<'lost-cluster'>): string {
  const { cluster, lost, bump } = subject;
  const { revision } = subject.state ?? subject.point;
  return tableText(`Restore cluster ${cluster}, which has no data`, [
    ...pointRows(subject),
    ...stateRows(subject),
    ['lost', notArchivedText(subject)],
    ['afterwards', `revision ${revision + bump}; clients are served only after the restore`],
    ['members', `${lost.firstPod} starts on the restored data, then the others join it`],
    ...lost.unreachable.map((name): Row => [
      'absent',
      `${name}: any data on its volume is discarded when it rejoins`,
    ]),
  ]);
}

export function newClusterPlanText(
  subject: PlanSubject,
  { directory, isOneOfSeveral, bump }: { directory: string; isOneOfSeveral: boolean; bump: number },
): string {
  const others: Row = [
    'members',
    `restore every other member with the flags under "select" and --bump-revision=${bump}`,
  ];
  return tableText(`Restore into ${directory}`, [
    ...pointRows(subject),
    ...((subject.state ?? subject.auth) === undefined ? [] : stateRows(subject)),
    ['lost', notArchivedText(subject)],
    ...(isOneOfSeveral ? [others] : []),
  ]);
}

function lostText(
  { backup, isOwnBackup, now, clusterId, cluster }: RestorePlan,
  { point, state }: PlanSubject,
): string {
  const { revision } = state ?? point;
  const what = point.log === undefined ? 'the backup' : 'that point';
  if (backup.reason === 'imported') return 'everything that the imported snapshot does not contain';
  if (backup.cluster.id !== clusterId && isOwnBackup) {
    return `all changes since ${what}, which predates an earlier restore of this cluster or comes from another cluster named ${cluster}`;
  }
  if (backup.cluster.id !== clusterId) {
    return `all current data: ${what} comes from another cluster (${backup.cluster.id}, not ${clusterId})`;
  }
  const later = now.revision - revision;
  if (later <= 0) return `nothing: no key has changed since ${what}`;
  return `changes after revision ${revision}: ${countText(later, 'revision')}`;
}

function afterwardsText({ revisionAfter, revisionBump, generation }: RestorePlan): string {
  const past =
    revisionBump === 0
      ? 'revisions continue from the backup, so clients that saw later revisions may mistake stale data for current data'
      : 'earlier revisions are marked as compacted, and watches must restart';
  return `revision ${revisionAfter}, generation ${generation}; ${past}; leases cannot be renewed, and expire`;
}
