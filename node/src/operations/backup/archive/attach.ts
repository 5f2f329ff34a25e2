// Chooses the timeline to write to. An archiver continues a timeline only if the timeline's last
// timestamp entry is in the cluster's log. Cluster id, term and index prove nothing: restores and
// recoveries reuse them.
import { formatId, hexFromBytes } from '../../../foundation/base/index.ts';
import { BackupError, isBackupError } from '../errors.ts';
import { ownerText } from '../owner.ts';
import { loadArchive, type ArchiveCatalog } from './catalog.ts';
import { pointIn, timeText, type ArchiveContext } from './context.ts';
import type { Point } from './names.ts';
import { isInDrill, provenanceOf, type Provenance } from './promotions.ts';
import { writeRecord } from './record.ts';
import { isRestored } from '../../../foundation/client/archive-summary.ts';
import type { TimelineReason, TimelineRecord } from './base-link.ts';
import { readSegment } from './segment.ts';
import type { Discontinuity } from './source.ts';
import { assembleTimeline, isUnlisted, type Timeline } from './timeline.ts';

const EXPLANATIONS: Readonly<Record<TimelineReason, string>> = {
  first: 'the destination has no timeline of this cluster',
  gap: 'the previous timeline cannot be continued, so the archive has a gap',
  diverged: 'the cluster was restored, recovered or promoted',
  unrelated: 'this is a new cluster that does not hold the data of the previous timeline',
};

export function tailOf({ segments, start }: Timeline): Point {
  return segments.at(-1)?.last ?? start;
}

export function ownTimelines(
  { timelines }: ArchiveCatalog,
  { owner }: Pick<ArchiveContext, 'owner'>,
): Timeline[] {
  return timelines.filter(({ cluster }) => ownerText(cluster) === ownerText(owner));
}

/** @throws BackupError Source unless a member responds, and during a drill */
export async function requirePrimary({ source }: ArchiveContext): Promise<Provenance> {
  const cluster = provenanceOf(await source.origin());
  if (isInDrill(cluster)) throw new BackupError('Source', 'a drill is not archived');
  return cluster;
}

/**
 * @param abandoned a timeline that must not be continued
 * @throws BackupError Key if the destination's policy rejects the archiver's keys
 */
export async function attach(context: ArchiveContext, abandoned?: string): Promise<Timeline> {
  const { destination, source, note } = context;
  await destination.prepare();
  const damaged = new Set<string>();
  reload: for (;;) {
    const catalog = await loadArchive(destination, { budget: 0, damaged });
    const own = ownTimelines(catalog, context);
    const discontinuities = new Map<Timeline, Discontinuity>();
    let purged: Timeline | undefined;
    for (const timeline of own.toReversed()) {
      // Of the timelines that are older than one whose log is purged, only that of another cluster
      // with the same name can still continue.
      if (purged !== undefined && timeline.end.timeMs <= purged.start.timeMs) continue;
      const torn = await tornEnd(context, timeline);
      if (torn !== undefined) {
        damaged.add(torn);
        continue reload;
      }
      const tail = tailOf(timeline);
      const isEndKnown = !isUnlisted(timeline, { fromIndex: tail.index, toIndex: Infinity });
      const found =
        timeline.id === abandoned || !isEndKnown ? 'purged' : await source.read(tail, 1);
      if (typeof found !== 'string' && !(await dropsEncryption(context, timeline))) {
        await context.policy?.admit();
        note(`continuing timeline ${timeline.id} from ${timeText(tail.timeMs)}`);
        return timeline;
      }
      discontinuities.set(timeline, typeof found === 'string' ? found : 'purged');
      if (found !== 'diverged') purged ??= timeline;
    }
    // A standby may share the name and the destination of its source, and must not set its policy.
    const cluster = await requirePrimary(context);
    await context.policy?.admit();
    if (own.length > 0 && (await dropsEncryption(context, own.at(-1)!)))
      note('warning: there is no encryption key, so the new timeline is not encrypted');
    return begin(context, catalog, discontinuities, cluster);
  }
}

/**
 * An archiver may have died during its last upload, on a destination whose writes are not atomic.
 */
async function tornEnd(
  context: ArchiveContext,
  { segments }: Timeline,
): Promise<string | undefined> {
  const last = segments.at(-1);
  if (last === undefined) return undefined;
  try {
    await readSegment(context.destination, last, await context.key());
    return undefined;
  } catch (error) {
    if (isBackupError(error, 'Key')) return undefined;
    if (!isBackupError(error, 'Damaged')) throw error;
    context.note(`ignoring ${last.object}, which is damaged`);
    return last.object;
  }
}

/** Whether the archiver has no key for an encrypted timeline. */
async function dropsEncryption(context: ArchiveContext, timeline: Timeline): Promise<boolean> {
  const keyId =
    timeline.all.findLast((segment) => segment.keyId)?.keyId ??
    timeline.bases.at(-1)?.encryption?.keyId;
  return keyId !== undefined && (await context.key()) === undefined;
}

async function begin(
  context: ArchiveContext,
  { timelines, brokenTimelines }: ArchiveCatalog,
  /** Why each of the cluster's timelines cannot be continued, newest first. */
  discontinuities: ReadonlyMap<Timeline, Discontinuity>,
  { installation }: Provenance,
): Promise<Timeline> {
  const { destination, source, settings, owner, random, note } = context;
  const used = [...timelines.map(({ id }) => id), ...brokenTimelines].map((id) => parseInt(id));
  const sequence = String(Math.max(0, ...used) + 1).padStart(4, '0');
  const id = `${sequence}-${hexFromBytes(random.bytes(4))}`;
  const { holdMs } = settings;
  const response = await source.report({ timeline: id, holdMs, wantsTimestamp: true });
  const start = pointIn(response);
  const clusterId = formatId(response.header?.clusterId ?? 0n);
  // The newest timeline may belong to a copy of this cluster.
  const tried = [...discontinuities.keys()];
  const isOwn = (one: Timeline): boolean =>
    one.cluster.id === clusterId && one.end.revision <= start.revision;
  const hasOutlasted = (one: Timeline): boolean =>
    installation !== undefined &&
    one.installation?.id === installation.id &&
    one.end.timeMs > tried[0]!.start.timeMs;
  const previous =
    tried.find((one) => isOwn(one) && discontinuities.get(one) === 'purged') ??
    tried.find(hasOutlasted) ??
    tried[0];
  const reason =
    previous === undefined
      ? 'first'
      : await reasonAfter(context, previous, discontinuities.get(previous), { start, clusterId });
  const record: TimelineRecord = {
    format: 1,
    id,
    cluster: { name: owner.name, namespace: owner.namespace, id: clusterId },
    installation,
    reason,
    previous: previous?.id ?? null,
    previousEndIndex: previous?.end.index,
    start,
  };
  await writeRecord(destination, record);
  note(`started timeline ${id}: ${EXPLANATIONS[reason]}`);
  return assembleTimeline(record, { all: [], bases: [], unlisted: [], pauses: [] });
}

async function reasonAfter(
  { source }: ArchiveContext,
  previous: Timeline,
  discontinuity: Discontinuity | undefined,
  { start, clusterId }: { start: Point; clusterId: string },
): Promise<TimelineReason> {
  const isSameId = clusterId === previous.cluster.id;
  const advance = start.revision - tailOf(previous).revision;
  // An entry creates at most one revision, so a larger advance comes from a restore or a recovery.
  const isContinued = advance >= 0 && advance <= start.index;
  if (isSameId && isContinued && discontinuity === 'purged') return 'gap';
  if (isRestored(start)) return 'diverged';
  // A planned promotion does not raise the revision.
  if (!isSameId && (await source.origin()).promotion !== '') return 'diverged';
  if (!isSameId || start.revision < previous.start.revision) return 'unrelated';
  // A data directory that was put back keeps the older part of the log.
  return (await source.read(previous.start, 0)) === 'diverged' ? 'unrelated' : 'diverged';
}
