// Decides from a listing of the source whether a copy continues, or starts again from a base backup.
import type { ArchiveCatalog } from '../../backup/archive/catalog.ts';
import {
  compareTimelines,
  concurrentHistories,
  historyOf,
  latestTimeline,
} from '../../backup/archive/history.ts';
import { baseAmong, recoverableRanges, selectTimelines } from '../../backup/archive/ranges.ts';
import type { BaseBackup, Timeline } from '../../backup/archive/timeline.ts';
import type { SealingKey } from '../../backup/encryption.ts';
import { BackupError } from '../../backup/errors.ts';
import { ownedBy, ownerText, type Owner } from '../../backup/owner.ts';
import type { Origin } from './copy.ts';

/** A member without a copy waits this long for the base backup of a new timeline. */
const NEW_TIMELINE_MS = 5 * 60_000;

/** What standby.from selects at its destination. */
export interface Selection {
  readonly owner: Owner | undefined;
  /** Where several histories have the source's name: a timeline of the one to follow. */
  readonly timeline: string | undefined;
}

export interface Situation extends Selection {
  readonly label: string;
  readonly key: SealingKey | undefined;
  readonly nowMs: number;
  readonly copy: { readonly origin: Origin; readonly index: number } | undefined;
  /** Why the copy cannot continue in its timeline, if it has just failed to. */
  readonly failure: 'hole' | 'damage' | undefined;
}

export type Choice =
  | { readonly kind: 'continue' }
  | { readonly kind: 'restore'; readonly timeline: Timeline; readonly base: BaseBackup }
  /** The source has moved on, and cannot be followed there yet. */
  | { readonly kind: 'wait'; readonly timeline: Timeline };

/** @throws BackupError NotFound, Refused */
export function chooseBase(catalog: ArchiveCatalog, situation: Situation): Choice {
  const { copy, failure, nowMs, label } = situation;
  const timelines = timelinesOf(catalog, situation);
  const newest = timelines.at(-1);
  if (newest === undefined)
    throw new BackupError(
      'NotFound',
      `there is no archive of the source at ${label}. Check standby.from, and set backup.continuous on the source`,
    );
  const own = timelines.find(({ id }) => id === copy?.origin.timeline);
  const latest = latestTimeline(timelines);
  const range = latest && recoverableRanges([latest]).at(-1);
  const base = range && baseAmong(range.bases, situation.key);
  const unchanged: Choice =
    own === newest ? { kind: 'continue' } : { kind: 'wait', timeline: newest };
  if (range === undefined || base === undefined) return unchanged;
  const { timeline, to } = range;
  const restore = { kind: 'restore', timeline, base } as const;
  if (copy === undefined) {
    const isPending = newest.ranges.length === 0 && nowMs - newest.start.timeMs < NEW_TIMELINE_MS;
    return isPending ? unchanged : restore;
  }
  if (timeline === own) {
    const helps = failure === 'hole' ? base.archive.end.index > copy.index : failure === 'damage';
    return helps && to.index > copy.index ? restore : unchanged;
  }
  if (own !== undefined && compareTimelines(timeline.id, own.id) < 0) return unchanged;
  if (isRelated(timelines, timeline, base, copy.origin)) return restore;
  throw new BackupError(
    'Refused',
    `timeline ${timeline.id} of ${ownerText(timeline.cluster)} belongs to a cluster that did not start from the data that this standby has. To keep that data, promote the standby with standby.promote: forced. To follow the new cluster, deploy a new standby`,
  );
}

function timelinesOf(catalog: ArchiveCatalog, situation: Situation): Timeline[] {
  const { timeline, copy, label } = situation;
  // The selected timeline expires long before a standby that follows its successors.
  const hasExpired = copy !== undefined && !catalog.timelines.some(({ id }) => id === timeline);
  if (timeline === undefined || hasExpired) return ofOwner(catalog, situation);
  const selected = selectTimelines(catalog, { timeline }, label)[0]!;
  const all = ownedBy(catalog.timelines, selected.cluster);
  const [first] = historyOf(all, selected);
  const others = concurrentHistories(all, selected).flat();
  return all.filter((one) => !others.includes(one) && compareTimelines(one.id, first.id) >= 0);
}

function ofOwner({ timelines }: ArchiveCatalog, { owner, copy, label }: Situation): Timeline[] {
  const byName = Map.groupBy(ownedBy(timelines, owner), ({ cluster }) => ownerText(cluster));
  // Another cluster may have begun to archive there since.
  const followed = byName.get(copy?.origin.source ?? '');
  if (followed !== undefined || byName.size <= 1) return followed ?? [...byName.values()].flat();
  throw new BackupError(
    'NotFound',
    `${label} has the archives of several clusters (${[...byName.keys()].join(', ')}). Name the source in standby.from.cluster`,
  );
}

/** Whether a timeline is of the copy's cluster, or of one that was restored or promoted from it. */
function isRelated(
  timelines: readonly Timeline[],
  timeline: Timeline,
  { lineage }: BaseBackup,
  origin: Origin,
): boolean {
  if (lineage?.formerMembers?.some((id) => origin.formerMembers.includes(id))) return true;
  let current: Timeline | undefined = timeline;
  while (current !== undefined && current.reason !== 'unrelated') {
    const { previous, cluster }: Timeline = current;
    // Before 0.10, a backup does not show whose data a restored cluster has.
    if (cluster.id !== origin.sourceId && lineage !== undefined) return false;
    if (previous === origin.timeline) return true;
    current = timelines.find(({ id }) => id === previous && compareTimelines(id, current!.id) < 0);
  }
  return false;
}
