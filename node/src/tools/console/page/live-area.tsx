// The Live tab: changes under a prefix as they happen, newest first.
import { useEffect, useState } from 'preact/hooks';
import type { KeyText } from '../messages.ts';
import { closeDialog, DiscardDialog, showDialog } from './dialog.tsx';
import { Freshness, useFreshness, type Query } from './freshness.tsx';
import { CLEARED, following, MAX_EVENTS, type Feed } from './live-feed.ts';
import { queryClient, useRead } from './queries.ts';
import { ReadablePrefixes } from './readable-prefixes.tsx';
import { addressOf, go } from './routing.ts';
import { countText, counted, keyFromLabel, keyLabel, sizeText } from './text.ts';
import { isUndone } from './undone.ts';
import { VirtualList } from './virtual-list.tsx';

const RATE_OVER_MS = 10_000;

/** The prefix follows the URL, but only after a question if that discards paused changes. */
export function LiveArea({ argument }: { argument: KeyText }) {
  const [prefix, setPrefix] = useState(argument);
  const [paused, setPaused] = useState<Feed>();
  const pausedCount = paused?.events.length ?? 0;
  useEffect(() => {
    if (argument === prefix) return undefined;
    const follow = (): void => {
      setPaused(undefined);
      setPrefix(argument);
    };
    if (pausedCount === 0) return follow();
    const stay = (): void => location.replace(addressOf('live', prefix));
    showDialog(
      <DiscardDialog
        title="Discard the paused changes?"
        cancel="Stay paused"
        onCancel={stay}
        onDiscard={follow}
      >
        <p>Watching another prefix discards this list of {counted(pausedCount, 'change')}.</p>
      </DiscardDialog>,
    );
    return closeDialog;
  }, [argument, prefix]);
  useEffect(() => {
    const ask = (event: Event): void => event.preventDefault();
    if (pausedCount > 0) addEventListener('beforeunload', ask);
    return () => removeEventListener('beforeunload', ask);
  }, [pausedCount]);
  return <LiveList key={prefix} {...{ argument, prefix, paused }} onPause={setPaused} />;
}

interface ListProps {
  readonly argument: KeyText;
  readonly prefix: KeyText;
  readonly paused: Feed | undefined;
  readonly onPause: (feed: Feed | undefined) => void;
}

function LiveList({ argument, prefix, paused, onPause }: ListProps) {
  const [text, setText] = useState(keyLabel(argument));
  useEffect(() => setText(keyLabel(argument)), [argument]);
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
    onPause(paused && { ...paused, ...cleared });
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
        <button type="button" onClick={() => onPause(paused ? undefined : query.data)}>
          {paused ? 'Resume' : 'Pause'}
        </button>
        <button type="button" onClick={clear}>
          Clear
        </button>
      </form>
      <Freshness of={[query]} />
      <ReadablePrefixes failure={query.failureReason} onOpen={(one) => go('live', one)} />
      {query.data && <Summary query={query} feed={query.data} paused={paused} />}
      <Events
        events={(paused ?? query.data ?? CLEARED).events}
        undone={(query.data ?? CLEARED).undone}
      />
    </>
  );
}

function Events({ events, undone }: Pick<Feed, 'events' | 'undone'>) {
  return (
    <VirtualList
      role="listbox"
      label="Changes"
      rows={events}
      attributes={(event) => ({
        class: `event ${event.type}${isUndone(event, undone) ? ' undone' : ''}`,
        title: `Revision ${event.modRevision}`,
      })}
      onOpen={({ key }) => go('keys', key)}
    >
      {(event) => {
        const { atMs, type, key, preview, bytes } = event;
        return (
          <>
            <time>{atMs === undefined ? 'earlier' : new Date(atMs).toLocaleTimeString()}</time>
            <span class="type">{type}</span>
            <bdi class="name">{keyLabel(key)}</bdi>
            <span class="around">{keyLabel(preview)}</span>
            <span class="count">
              {isUndone(event, undone) ? 'undone' : type === 'put' && sizeText(bytes)}
            </span>
          </>
        );
      }}
    </VirtualList>
  );
}

function Summary({ query, feed, paused }: { query: Query; feed: Feed; paused: Feed | undefined }) {
  const { isOld } = useFreshness([query]);
  const { total, compacted, revision, latest, restores } = feed;
  const shown = paused ?? feed;
  const undone = shown.events.filter((event) => isUndone(event, feed.undone)).length;
  const isCurrent = !isOld && revision >= latest;
  const sentences = [
    total > 0 && `${counted(total, 'change')}${isCurrent ? `, ${rateText(feed)} per second` : ''}.`,
    total === 0 && isCurrent && compacted + restores === 0 && 'No changes yet.',
    !isCurrent && `Changes after revision ${countText(revision)} are not known yet.`,
    total > shown.total && `The newest ${countText(total - shown.total)} are hidden by the pause.`,
    shown.total > shown.events.length &&
      `The oldest ${countText(shown.total - shown.events.length)} are no longer listed.`,
    compacted > 0 &&
      `${counted(compacted, 'revision was', 'revisions were')} compacted before being read.`,
    restores > 0 && 'The cluster was restored, which can change any key without an event.',
    undone > 0 && `${counted(undone, 'listed change was', 'listed changes were')} undone.`,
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
