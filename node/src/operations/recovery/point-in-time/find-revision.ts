// Finds where the log has the last state with a revision. Users, roles and leases change without
// one, so a revision lasts from its own write until the next.
import { timestampOf } from '../../../store/apply/index.ts';
import { historyOf } from '../../backup/archive/history.ts';
import { isWrite, type Point } from '../../backup/index.ts';
import { readEntries } from '../../backup/archive/reader.ts';
import type { Timeline } from '../../backup/archive/timeline.ts';
import { BackupError } from '../../backup/errors.ts';
import {
  rangeText,
  timeText,
  type ArchiveSource,
  type RecoverableRange,
} from '../../backup/archive/ranges.ts';

export interface RevisionMatch {
  readonly range: RecoverableRange;
  /** A timestamp entry at or after that state. */
  readonly end: Point;
  /** The state is exactly the one at `end`, because the next revision has not been archived. */
  readonly isAtEnd: boolean;
  readonly warnings: string[];
}

/**
 * Undefined if no range has the revision.
 * @throws BackupError Refused if several histories have it; Damaged, NotFound, Key, Destination
 */
export async function findRevision(
  source: ArchiveSource,
  timelines: readonly Timeline[],
  ranges: readonly RecoverableRange[],
  revision: number,
): Promise<RevisionMatch | undefined> {
  const covering = ranges.filter(
    ({ firstRevision, to }) => firstRevision <= revision && revision <= to.revision,
  );
  const histories = Map.groupBy(covering, ({ timeline }) => historyOf(timelines, timeline)[0]);
  if (histories.size > 1) {
    throw new BackupError(
      'Refused',
      `revision ${revision} is in ${histories.size} timelines: ${covering.map(rangeText).join('; ')}. Select one with --timeline`,
    );
  }
  const range = covering.findLast(({ to }) => to.revision > revision) ?? covering.at(-1);
  if (range === undefined) return undefined;
  const { timeline, to } = range;
  const warnings = othersWith(timelines, timeline, revision).map(
    ({ id }) =>
      `timeline ${id} of another cluster also had revision ${revision}, but cannot restore it`,
  );
  const next = range.segments.find(({ last }) => last.revision > revision)?.last;
  if (next !== undefined) return { range, end: next, isAtEnd: false, warnings };
  warnings.push(
    `revision ${revision + 1} is not in the archive, so users, roles and leases are restored as of ${timeText(to.timeMs)}, where its log ends`,
  );
  return { range, end: to, isAtEnd: await isSettled(source, range), warnings };
}

function othersWith(timelines: readonly Timeline[], timeline: Timeline, revision: number) {
  const own = historyOf(timelines, timeline);
  return timelines.filter(
    (one) => !own.includes(one) && one.start.revision <= revision && revision <= one.end.revision,
  );
}

/**
 * Whether no write was in flight at the end of a range, so that the store has exactly its revision
 * there.
 */
async function isSettled(
  { destination, key }: ArchiveSource,
  { timeline, from, to, segments }: RecoverableRange,
): Promise<boolean> {
  const fromIndex = Math.max(segments.at(-1)?.first.index ?? to.index, from.index);
  let writtenIndex = fromIndex - 1;
  let appliedIndex = 0;
  for await (const batch of readEntries(destination, timeline, fromIndex, to.index, key)) {
    writtenIndex = batch.findLast(isWrite)?.index ?? writtenIndex;
    appliedIndex = timestampOf(batch.at(-1)!)?.appliedIndex ?? 0;
  }
  return appliedIndex >= writtenIndex;
}
