// Lists what the archived log did to selected keys. Only a replay shows that: the log also holds
// rejected writes, branches of transactions that were not taken, and range deletes and lease
// revocations that do not name their keys.
import { latin1FromBytes } from '../../base/index.ts';
import { EventType } from '../../wire/gen/kv.ts';
import { matcherOf, type KeySelection } from '../prefix/selection.ts';
import type { ArchiveSource, RecoverableRange } from '../../backup/archive/ranges.ts';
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
 * Passes the changes of one range to `report`, oldest first.
 * @throws BackupError
 */
export async function listChanges(
  source: ArchiveSource,
  range: RecoverableRange,
  { selection, sinceMs, untilMs }: ChangeQuery,
  report: (changes: readonly Change[]) => Promise<void>,
): Promise<void> {
  const lastMs = untilMs + TIMESTAMP_DELAY_MS;
  const segments = range.segments.filter(
    ({ minTimeMs, maxTimeMs }) => maxTimeMs >= sinceMs && minTimeMs <= lastMs,
  );
  const first = segments[0];
  const last = segments.at(-1);
  if (first === undefined || last === undefined) return;
  const base = range.bases.findLast(({ archive }) => archive.end.index <= first.first.index);
  const { timeline } = range;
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
    const onTimestamp = async (timeMs: number): Promise<void> => {
      const changes = pending.map((change) => ({ ...change, timeMs }));
      pending = [];
      if (changes.length > 0 && timeMs >= sinceMs && timeMs <= lastMs) await report(changes);
    };
    await replayLog(source, replay, { timeline, toIndex: last.last.index, onTimestamp });
  });
}
