// Lists what the archived log did to selected keys. Only a replay shows that: the log also holds
// rejected writes, branches of transactions that were not taken, and range deletes and lease
// revocations that do not name their keys.
import { latin1FromBytes } from '../../../foundation/base/index.ts';
import { EventType } from '../../../foundation/wire/gen/kv.ts';
import { matcherOf, type KeySelection } from '../prefix/selection.ts';
import {
  timeText,
  type ArchiveSource,
  type RecoverableRange,
} from '../../backup/archive/ranges.ts';
import { goesBack, pointBefore, stepBackMs } from '../../backup/index.ts';
import { replayLog, withBackupOpen } from './replay-log.ts';

export interface Change {
  /**
   * The first timestamp after the change. A restore to any earlier time does not contain the
   * change.
   */
  readonly timeMs: number;
  readonly timeline: string;
  readonly revision: number;
  readonly action: 'create' | 'update' | 'delete';
  readonly key: Uint8Array;
  /** Empty without authentication. */
  readonly user: string;
  /** The key was deleted because its lease expired or was revoked. */
  readonly byLease: boolean;
}

export interface ChangeQuery {
  readonly selection: KeySelection;
  readonly sinceMs: number;
  readonly untilMs: number;
}

/** The leader writes a timestamp within this time of a write. */
const TIMESTAMP_DELAY_MS = 100;

/**
 * Passes the changes of one range to `report`, oldest first: all those from the first timestamp in
 * the period to the last, whatever the clock showed in between. Returns warnings about that clock.
 * @throws BackupError
 */
export async function listChanges(
  source: ArchiveSource,
  range: RecoverableRange,
  query: ChangeQuery,
  report: (changes: readonly Change[]) => Promise<void>,
): Promise<string[]> {
  const { timeline, segments } = range;
  const { selection, sinceMs } = query;
  const untilMs = query.untilMs + TIMESTAMP_DELAY_MS;
  // After a step back, later changes have earlier times.
  const first = segments.find(
    (one, i) => one.maxTimeMs + 2 * stepBackMs(one, pointBefore(segments, i)) >= sinceMs,
  );
  const last = segments.findLast(({ minTimeMs }) => minTimeMs <= untilMs);
  if (first === undefined || last === undefined || last.last.index < first.last.index) return [];
  const warnings: string[] = [];
  const base = range.bases.findLast(({ archive }) => archive.end.index <= first.first.index);
  const matches = matcherOf(selection);
  await withBackupOpen(source, base ?? range.bases[0], async (replay) => {
    let pending: Omit<Change, 'timeMs'>[] = [];
    replay.store.onChanges.add((revision, events) => {
      const user = replay.request?.header?.username ?? '';
      const byLease = replay.request?.leaseRevoke !== undefined;
      for (const { type, kv } of events) {
        if (kv === undefined || !matches(latin1FromBytes(kv.key))) continue;
        const action = type === EventType.DELETE ? 'delete' : kv.version > 1 ? 'update' : 'create';
        pending.push({ timeline: timeline.id, revision, action, key: kv.key, user, byLease });
      }
    });
    let previous = { timeMs: -Infinity, revision: 0 };
    let hasBegun = false;
    /** Dated after the period. They are reported if a later timestamp is in it. */
    let held: Change[] = [];
    const onTimestamp = async (timeMs: number): Promise<void> => {
      const stepMs = goesBack(previous.timeMs, timeMs) ? previous.timeMs - timeMs : 0;
      hasBegun ||= Math.max(timeMs, previous.timeMs + stepMs) >= sinceMs;
      if (hasBegun && stepMs > 0)
        warnings.push(
          `the leader's clock went back from ${timeText(previous.timeMs)} to ${timeText(timeMs)} after revision ${previous.revision}. The changes are listed in the right order, but their times are uncertain; restore by revision`,
        );
      previous = { timeMs, revision: replay.revision };
      if (hasBegun) for (const change of pending) held.push({ ...change, timeMs });
      pending = [];
      if (timeMs > untilMs || held.length === 0) return;
      await report(held);
      held = [];
    };
    await replayLog(source, replay, { timeline, toIndex: last.last.index, onTimestamp });
  });
  return warnings;
}
