// Search results, displayed as they arrive.
import { useMemo, useState } from 'preact/hooks';
import type { KeyText, SearchLine, Version } from '../messages.ts';
import { Freshness } from './freshness.tsx';
import { earlierVersions } from './history-view.tsx';
import { queryClient, scan, useRead } from './queries.ts';
import { countText, counted, keyLabel } from './text.ts';
import { VirtualList } from './virtual-list.tsx';

export interface Search {
  readonly text: KeyText;
  readonly where: 'key' | 'value';
  /** The prefix that the tree shows. The search starts there. */
  readonly root: KeyText;
  /** The search can be restricted to it. */
  readonly folder: KeyText;
  readonly submittedMs: number;
}

interface ResultsProps {
  readonly search: Search;
  readonly onKey: (key: KeyText) => void;
  readonly onClose: () => void;
}

const searching = (search: Search, prefix: KeyText) =>
  scan<SearchLine, SearchLine>(
    ['search', search, prefix],
    (earlier) => ({
      text: search.text,
      where: search.where,
      prefix,
      from: earlier?.next ?? undefined,
    }),
    (earlier, line) => ({
      ...line,
      askedMs: (earlier ?? line).askedMs,
      hits: earlier === undefined ? line.hits : [...earlier.hits, ...line.hits],
      looked: (earlier?.looked ?? 0) + line.looked,
    }),
  );

/** The member has to scan all changes since the last compaction, so this is the last resort. */
function useDeletion({ text, where }: Search, isWithoutMatches: boolean): Version | undefined {
  const enabled = isWithoutMatches && where === 'key';
  const [last] =
    useRead({ ...earlierVersions(text, 0), enabled, retry: false }).data?.versions ?? [];
  return enabled && last?.type === 'delete' ? last : undefined;
}

export function SearchResults({ search, onKey, onClose }: ResultsProps) {
  const [prefix, setPrefix] = useState(search.root);
  const options = searching(search, prefix);
  const query = useRead(options);
  const { hits, looked = 0, left = 0, next, isRestricted } = query.data ?? {};
  const rows = useMemo(() => hits?.map((hit) => ({ ...hit, id: hit.key })) ?? [], [hits]);
  const folder = keyLabel(search.folder);
  const deletion = useDeletion(search, next === null && rows.length === 0);
  return (
    <div class="results">
      <div class="state">
        {deletion && (
          <>
            <span>
              <bdi>{keyLabel(search.text)}</bdi> was deleted at revision{' '}
              {countText(deletion.modRevision)}
            </span>
            <button onClick={() => onKey(search.text)}>Show its history</button>
          </>
        )}
        {query.data && !deletion && (
          <span>
            {rows.length === 0 ? 'No matches' : `${countText(rows.length)} found`} in{' '}
            {counted(looked, 'key')}
            {isRestricted && ' that you can read'}
            {left > 0 && `, ${countText(left)} ${query.isFetching ? 'left' : 'not searched'}`}
          </span>
        )}
        {folder !== '' && (
          <button class="chip" onClick={() => setPrefix(prefix === '' ? search.folder : '')}>
            {prefix === '' ? `Only in ${folder}` : `In ${keyLabel(prefix)} ✕`}
          </button>
        )}
        {query.isFetching && (
          <button onClick={() => void queryClient.cancelQueries(options)}>Stop</button>
        )}
        {!query.isFetching && next !== null && (
          <button onClick={() => void query.refetch()}>Continue</button>
        )}
        <button onClick={onClose}>Back to the tree</button>
      </div>
      <Freshness of={[query]} />
      {query.isFetching && (
        <progress aria-label="Search progress" max={looked + left} value={looked} />
      )}
      <VirtualList
        key={prefix}
        role="listbox"
        label="Matching keys"
        rows={rows}
        attributes={({ key }) => ({ class: 'hit', title: keyLabel(key) })}
        onOpen={({ key }) => onKey(key)}
      >
        {({ key, around }) => (
          <>
            <bdi class="name">{keyLabel(key)}</bdi>
            {around !== undefined && <span class="around">{keyLabel(around)}</span>}
          </>
        )}
      </VirtualList>
    </div>
  );
}
