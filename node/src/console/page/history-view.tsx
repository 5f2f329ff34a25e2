// A key's history: its versions, the differences between them, and restoring an old one.
import { keepPreviousData } from '@tanstack/preact-query';
import { useContext, useState } from 'preact/hooks';
import type { Difference, EarlierVersions, KeyText, Version, Versions } from '../messages.ts';
import { problemOf } from './calls.ts';
import { ChangeDialog } from './change.tsx';
import { showDialog } from './dialog.tsx';
import { Freshness, ProblemBox } from './freshness.tsx';
import { LeaseQuestion } from './import-dialog.tsx';
import { Area, read, useRead } from './queries.ts';
import { countText, counted, sizeText } from './text.ts';

const VERSIONS_PER_STEP = 50;
const ENDS = {
  created: 'The key was created here.',
  compacted: 'Earlier versions have been compacted.',
  missing: 'The key does not exist.',
} as const;
const SIGNS: Readonly<Record<string, string>> = { '+': 'added', '-': 'removed', l: 'at' };

interface HistoryProps {
  readonly name: KeyText;
  /** The key's current modRevision, or 0 if it does not exist. */
  readonly present: number;
  readonly onRestored: () => void;
}

/** A version, and the one before it. */
type Pair = readonly [Version, Version | undefined];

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
  const enabled = wantsEarlier && hasEarlier;
  const before = latest.at(-1)?.modRevision ?? 0;
  const scan = read<EarlierVersions>('earlier', { key, before }, Infinity);
  const earlier = useRead({ ...scan, enabled, gcTime: 0 });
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
      {pair && <DifferenceView {...props} pair={pair} />}
    </div>
  );
}

function endText({ omitted, compactRevision }: EarlierVersions): string {
  if (omitted > 0) return `Not listed: ${counted(omitted, 'earlier version')}.`;
  if (compactRevision === 0) return 'There are no earlier versions.';
  return `Changes before revision ${countText(compactRevision)} have been compacted.`;
}

function DifferenceView({ pair: [version, older], ...props }: HistoryProps & { pair: Pair }) {
  const { isWritable } = useContext(Area);
  const [from, to] = [older, version].map((one) => (one?.type === 'put' ? one.readableAt : 0));
  const { data, failureReason } = useRead({
    ...read<Difference>('difference', { key: props.name, from, to }, Infinity),
    // `readableAt` moves on with the cluster's revision, but the versions stay the same.
    queryKey: ['difference', props.name, older?.modRevision, version.modRevision],
  });
  const isPut = version.type === 'put';
  const compared = from === 0 ? 'full value' : `compared with ${countText(older!.modRevision)}`;
  return (
    <div class="difference">
      <p>
        Revision {countText(version.modRevision)}, {isPut ? compared : 'which deleted the key'}
      </p>
      {isWritable && isPut && version.modRevision !== props.present && (
        <button onClick={() => showDialog(<RestoreDialog {...props} version={version} />)}>
          Restore this version
        </button>
      )}
      {!data && failureReason && <ProblemBox problem={problemOf(failureReason)} />}
      {data?.note && <p>{data.note}</p>}
      {data && data.lines.length > 0 && (
        <pre class="value" tabIndex={0} aria-label="Difference">
          {data.lines.map((line) => (
            <span class={SIGNS[line[0]!]}>{`${line}\n`}</span>
          ))}
        </pre>
      )}
    </div>
  );
}

function RestoreDialog({
  name,
  present,
  onRestored,
  version,
}: HistoryProps & { version: Version }) {
  const [dropsLease, setDropsLease] = useState(false);
  // An existing key keeps its current lease.
  const needsLease = present === 0 && version.lease !== '';
  const options = read<{ exists: boolean }>('lease', { lease: version.lease });
  const { data: lease, failureReason } = useRead({ ...options, enabled: needsLease, gcTime: 0 });
  const parameters = { key: name, revision: version.readableAt, expected: present, dropsLease };
  return (
    <ChangeDialog
      title="Restore this version?"
      name="restore"
      action="Restore"
      verb="restored"
      preview={{
        isReady: !needsLease || lease !== undefined,
        failure: failureReason ? problemOf(failureReason) : undefined,
      }}
      request={lease?.exists === false && !dropsLease ? undefined : { parameters }}
      onDone={onRestored}
    >
      <p>The key will be set to its value at revision {countText(version.modRevision)}.</p>
      {present > 0 && <p>The current value stays in the history until the next compaction.</p>}
      {lease && (
        <LeaseQuestion
          leased={Number(lease.exists)}
          expired={Number(!lease.exists)}
          action="Restore"
          onChange={setDropsLease}
        />
      )}
    </ChangeDialog>
  );
}
