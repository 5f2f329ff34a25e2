// The changes that the Live tab has read. Each read continues at the revision of the last, so that
// no change is missed without notice.
import type { Changes, KeyText, LiveEvent, ModRevisions } from '../messages.ts';
import { call } from './calls.ts';
import { queryClient, type ReadOptions } from './queries.ts';
import { undoneFrom, type Change, type UndoneFrom } from './undone.ts';

export const MAX_EVENTS = 20_000;
const POLL_MS = 500;
/** After a longer gap between two reads, the time of a change is unknown. */
const MAX_GAP_MS = 3_000;

export interface Seen extends LiveEvent, Change {
  readonly id: string;
  readonly atMs: number | undefined;
}

export interface Feed extends Omit<Changes, 'events' | 'isRestored'> {
  /** Newest first. `total` includes those that were dropped. */
  readonly events: readonly Seen[];
  readonly total: number;
  readonly beganMs: number;
  readonly restores: number;
  readonly undone: UndoneFrom;
}

export const CLEARED = { events: [], total: 0, compacted: 0, restores: 0, undone: new Map() };

export function following(prefix: KeyText): ReadOptions<Feed> {
  const queryKey = ['changes', prefix];
  const known = () => queryClient.getQueryData<Feed & { askedMs: number }>(queryKey);
  const queryFn = async ({ signal }: { signal: AbortSignal }) => {
    const askedMs = Date.now();
    const after = known()?.revision;
    const changes = await call<Changes>('changes', { prefix, after }, { signal });
    const undone =
      changes.isRestored && (await findUndone(known()?.events ?? [], changes.revision, signal));
    const feed = known() ?? { ...changes, ...CLEARED, beganMs: askedMs, askedMs };
    const isTimely = askedMs - feed.askedMs < MAX_GAP_MS && feed.revision >= feed.latest;
    const added = changes.events.map((one) => ({
      ...one,
      atMs: isTimely ? askedMs : undefined,
      epoch: feed.restores,
      id: `${feed.restores} ${one.modRevision} ${one.key}`,
    }));
    return {
      ...changes,
      events:
        added.length === 0
          ? feed.events
          : [...added.reverse(), ...feed.events].slice(0, MAX_EVENTS),
      total: feed.total + added.length,
      compacted: feed.compacted + changes.compacted,
      beganMs: feed.beganMs,
      restores: feed.restores + Number(changes.isRestored),
      undone: undone || feed.undone,
      askedMs,
      pauseMs: POLL_MS,
    };
  };
  const polling = { refetchInterval: POLL_MS, refetchIntervalInBackground: true };
  return { queryKey, queryFn, ...polling, gcTime: Infinity, structuralSharing: false };
}

async function findUndone(
  events: readonly Seen[],
  revision: number,
  signal: AbortSignal,
): Promise<UndoneFrom> {
  const keys = [...new Set(events.map(({ key }) => key))];
  const options = { body: JSON.stringify({ keys }), signal };
  const { modRevisions } = await call<ModRevisions>('mod-revisions', { revision }, options);
  return undoneFrom(events, new Map(keys.map((key, i) => [key, modRevisions[i]!])));
}
