// A key's history: the list of its versions, next to the chosen one.
import { keepPreviousData } from '@tanstack/preact-query';
import { useState } from 'preact/hooks';
import type { EarlierVersions, KeyText, Version, Versions } from '../messages.ts';
import { Freshness } from './freshness.tsx';
import { queryClient, read, useRead } from './queries.ts';
import { countText, counted, sizeText } from './text.ts';
import { VersionView, type HistoryProps } from './version-view.tsx';

const VERSIONS_PER_STEP = 50;
const ENDS = {
  created: 'The key was created here.',
  compacted: 'Earlier versions have been compacted.',
  missing: 'The key does not exist.',
} as const;

/** A version, and the one before it. */
type Pair = readonly [Version, Version | undefined];

/** @param before 0 for a key that does not exist */
export const earlierVersions = (key: KeyText, before: number) => ({
  ...read<EarlierVersions>('earlier', { key, before }, Infinity),
  gcTime: 0,
});

export function HistoryView(props: HistoryProps) {
  const { name: key } = props;
  const [limit, setLimit] = useState(VERSIONS_PER_STEP);
  const [wantsEarlier, setWantsEarlier] = useState(false);
  // A chosen version stays when newer ones push it out of the list.
  const [chosen, setChosen] = useState<Pair>();
  const options = read<Versions>('versions', { key, limit });
  const recent = useRead({ ...options, placeholderData: keepPreviousData, gcTime: 0 });
  const { versions: latest = [], end } = recent.data ?? {};
  const hasEarlier = end === 'created' || end === 'missing';
  const scan = earlierVersions(key, latest.at(-1)?.modRevision ?? 0);
  // A search for the name of a deleted key has already read them.
  if (!wantsEarlier && hasEarlier && queryClient.getQueryData(scan.queryKey)) setWantsEarlier(true);
  const enabled = wantsEarlier && hasEarlier;
  const earlier = useRead({ ...scan, enabled });
  const versions = [...latest, ...((enabled && earlier.data?.versions) || [])];

  const pairAt = (index: number): Pair | undefined =>
    versions[index] && [versions[index], versions[index + 1]];
  const indexOf = ([version]: Pair) =>
    versions.findIndex((one) => one.modRevision === version.modRevision);
  const pair = chosen
    ? (pairAt(indexOf(chosen)) ?? chosen)
    : pairAt(versions.findIndex(({ type }) => type === 'put'));
  return (
    <div class="history">
      <div>
        <Freshness of={enabled ? [recent, earlier] : [recent]} />
        <ol aria-label="Versions">
          {versions.map(({ modRevision, type, bytes }, i) => (
            <li key={modRevision} class={modRevision === pair?.[0].modRevision ? 'active' : ''}>
              <button title={`Revision ${modRevision}`} onClick={() => setChosen(pairAt(i))}>
                {countText(modRevision)}
              </button>
              {type === 'delete' ? 'deleted' : sizeText(bytes)}
            </li>
          ))}
        </ol>
        <div class="end">
          {end && !enabled && <p>{ENDS[end]}</p>}
          {hasEarlier && !enabled && (
            <button
              title="Finds versions from before the key was last deleted by scanning all changes since the last compaction."
              onClick={() => setWantsEarlier(true)}
            >
              Show earlier versions
            </button>
          )}
          {enabled &&
            (earlier.data ? <p>{endText(earlier.data)}</p> : <p class="busy">Searching …</p>)}
          {recent.data && !end && (
            <button onClick={() => setLimit(limit + VERSIONS_PER_STEP)}>
              Load more ({countText(latest.at(-1)!.version - 1)} earlier)
            </button>
          )}
        </div>
      </div>
      {pair && <VersionView {...props} version={pair[0]} previous={pair[1]} versions={versions} />}
    </div>
  );
}

function endText({ omitted, compactRevision }: EarlierVersions): string {
  if (omitted > 0) return `Not listed: ${counted(omitted, 'earlier version')}.`;
  if (compactRevision === 0) return 'There are no earlier versions.';
  return `Changes before revision ${countText(compactRevision)} have been compacted.`;
}
