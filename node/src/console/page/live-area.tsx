// The Live tab: changes under a prefix as they happen, newest first.
import { useEffect, useState } from 'preact/hooks';
import type { Changes, KeyText, LiveEvent } from '../messages.ts';
import { call } from './calls.ts';
import { Freshness, useFreshness, type Query } from './freshness.tsx';
import { queryClient, useRead, type ReadOptions } from './queries.ts';
import { go } from './routing.ts';
import { countText, counted, keyFromLabel, keyLabel, sizeText } from './text.ts';
import { VirtualList } from './virtual-list.tsx';

const MAX_EVENTS = 20_000;
const POLL_MS = 500;
const RATE_OVER_MS = 10_000;
/** After a longer gap between two reads, the time of a change is unknown. */
const MAX_GAP_MS = 3_000;

interface Seen extends LiveEvent {
  readonly id: string;
  readonly atMs: number | undefined;
}

interface Feed extends Omit<Changes, 'events'> {
  /** Newest first. `total` includes those that were dropped. */
  readonly events: readonly Seen[];
  readonly total: number;
  readonly beganMs: number;
  /** The cluster's revision has gone back. */
  readonly isRestored: boolean;
}

const CLEARED = { events: [], total: 0, compacted: 0, isRestored: false };

/** Each read continues at the revision of the last, so that no change is missed without notice. */
function following(prefix: KeyText): ReadOptions<Feed> {
  const queryKey = ['changes', prefix];
  const known = () => queryClient.getQueryData<Feed & { askedMs: number }>(queryKey);
  const queryFn = async ({ signal }: { signal: AbortSignal }) => {
    const askedMs = Date.now();
    const changes = await call<Changes>(
      'changes',
      { prefix, after: known()?.revision },
      { signal },
    );
    const feed = known() ?? { ...changes, ...CLEARED, beganMs: askedMs, askedMs };
    const isTimely = askedMs - feed.askedMs < MAX_GAP_MS && feed.revision >= feed.latest;
    const atMs = isTimely ? askedMs : undefined;
    const added = changes.events.map((one) => ({
      ...one,
      atMs,
      id: `${one.modRevision} ${one.key}`,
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
      isRestored: feed.isRestored || changes.revision < feed.revision,
      askedMs,
      pauseMs: POLL_MS,
    };
  };
  const polling = { refetchInterval: POLL_MS, refetchIntervalInBackground: true };
  return { queryKey, queryFn, ...polling, gcTime: Infinity, structuralSharing: false };
}

export const LiveArea = ({ argument }: { argument: KeyText }) => (
  <LiveList key={argument} prefix={argument} />
);

function LiveList({ prefix }: { prefix: KeyText }) {
  const [text, setText] = useState(keyLabel(prefix));
  const [paused, setPaused] = useState<Feed>();
  const options = following(prefix);
  const query = useRead(options);
  useEffect(() => () => queryClient.removeQueries(options), []);

  const submit = (event: Event): void => {
    event.preventDefault();
    go('live', keyFromLabel(text));
  };
  const clear = (): void => {
    const cleared = { ...CLEARED, beganMs: Date.now() };
    queryClient.setQueryData<Feed>(options.queryKey, (feed) => feed && { ...feed, ...cleared });
    setPaused(paused && { ...paused, ...cleared });
  };
  return (
    <>
      <form class="search" onSubmit={submit}>
        <input
          type="search"
          placeholder="Key prefix (empty for all keys)"
          aria-label="Key prefix"
          spellcheck={false}
          value={text}
          onInput={({ currentTarget }) => setText(currentTarget.value)}
        />
        <button class="primary">Watch</button>
        <button type="button" onClick={() => setPaused(paused ? undefined : query.data)}>
          {paused ? 'Resume' : 'Pause'}
        </button>
        <button type="button" onClick={clear}>
          Clear
        </button>
      </form>
      <Freshness of={[query]} />
      {query.data && <Summary query={query} feed={query.data} paused={paused} />}
      <VirtualList
        role="listbox"
        label="Changes"
        rows={(paused ?? query.data ?? CLEARED).events}
        attributes={({ type, modRevision }) => ({
          class: `event ${type}`,
          title: `Revision ${modRevision}`,
        })}
        onOpen={({ key }) => go('keys', key)}
      >
        {({ atMs, type, key, preview, bytes }) => (
          <>
            <time>{atMs === undefined ? 'earlier' : new Date(atMs).toLocaleTimeString()}</time>
            <span class="type">{type}</span>
            <bdi class="name">{keyLabel(key)}</bdi>
            <span class="around">{keyLabel(preview)}</span>
            <span class="count">{type === 'put' && sizeText(bytes)}</span>
          </>
        )}
      </VirtualList>
    </>
  );
}

function Summary({ query, feed, paused }: { query: Query; feed: Feed; paused: Feed | undefined }) {
  const { isOld } = useFreshness([query]);
  const { total, compacted, revision, latest, isRestored } = feed;
  const shown = paused ?? feed;
  const isCurrent = !isOld && revision >= latest;
  const sentences = [
    total > 0 && `${counted(total, 'change')}${isCurrent ? `, ${rateText(feed)} per second` : ''}.`,
    total === 0 && isCurrent && compacted === 0 && 'No changes yet.',
    !isCurrent && `Changes after revision ${countText(revision)} are not known yet.`,
    total > shown.total && `The newest ${countText(total - shown.total)} are hidden by the pause.`,
    shown.total > shown.events.length &&
      `The oldest ${countText(shown.total - shown.events.length)} are no longer listed.`,
    compacted > 0 &&
      `${counted(compacted, 'revision was', 'revisions were')} compacted before being read.`,
    isRestored && 'The revision has gone back, as after a restore.',
  ];
  return <p class="state">{sentences.filter(Boolean).join(' ')}</p>;
}

function rateText({ events, beganMs }: Feed): string {
  const nowMs = Date.now();
  const older = events.findIndex(({ atMs = 0 }) => atMs <= nowMs - RATE_OVER_MS);
  // A full list can cover less than the period.
  const fromMs = older < 0 && events.length === MAX_EVENTS ? events.at(-1)!.atMs! : beganMs;
  const seconds = Math.max(1, Math.min(RATE_OVER_MS, nowMs - fromMs) / 1000);
  const rate = (older < 0 ? events.length : older) / seconds;
  return rate < 10 ? rate.toFixed(1) : countText(Math.round(rate));
}
