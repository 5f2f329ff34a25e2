// The Usage tab: size and activity by prefix. Binnacle members report the top level. Under a
// prefix, and for etcd members, the console's server counts the keys.
import { useState } from 'preact/hooks';
import type { CountLine, CountedUsage, KeyText } from '../messages.ts';
import { Freshness } from './freshness.tsx';
import { queryClient, read, scan, useRead } from './queries.ts';
import { ReadablePrefixes } from './readable-prefixes.tsx';
import { go } from './routing.ts';
import { countText, counted, keyLabel } from './text.ts';
import { UsageView, type Figures } from './usage-view.tsx';

const REFRESH_MS = 3_000;
const SIZE_HINT =
  'Size is what the current keys and values take in the database, including 25 to 50 bytes of metadata each.';

/** Which entries under the prefix are counted (see usage.ts). */
interface Part {
  readonly skipped: number;
  readonly isFlat: boolean;
}

const WHOLE: Part = { skipped: 0, isFlat: false };

const openNamed = ({ prefix, isKey }: Figures): void => go(isKey ? 'keys' : 'usage', prefix);

export const UsageArea = ({ argument }: { argument: KeyText }) => (
  <Level key={argument} prefix={argument} />
);

function Level({ prefix }: { prefix: KeyText }) {
  const [part, setPart] = useState<Part>();
  const folders = ['', ...(prefix.match(/^.[^/]*\/?|[^/]*\/|[^/]+$/g) ?? [])];
  const open = (index: number): void => {
    setPart(undefined);
    go('usage', folders.slice(0, index + 1).join(''));
  };
  return (
    <>
      <nav class="path" aria-label="Prefix">
        {folders.map((folder, i) => (
          <button onClick={() => open(i)}>{keyLabel(folder) || 'All keys'}</button>
        ))}
        {part?.isFlat && <span>without a slash</span>}
        {part && part.skipped > 0 && <span>after the {countText(part.skipped)} largest</span>}
      </nav>
      {prefix === '' && part === undefined ? (
        <Reported onPart={setPart} />
      ) : (
        <Counted prefix={prefix} part={part ?? WHOLE} onPart={setPart} />
      )}
    </>
  );
}

function Reported({ onPart }: { onPart: (part: Part) => void }) {
  const query = useRead(read<{ reported?: CountedUsage }>('usage', {}, REFRESH_MS));
  const reported = query.data?.reported;
  if (query.data && !reported) return <Counted prefix="" part={WHOLE} onPart={onPart} />;
  const open = (row: Figures): void =>
    row.prefix === '' ? onPart({ ...WHOLE, isFlat: row.isKey }) : openNamed(row);
  return (
    <>
      <Freshness of={[query]} />
      {reported && (
        <UsageView prefix="" {...reported} isReported onOpen={open}>
          {SIZE_HINT} History is the size of their earlier revisions.
          {!reported.hasRates && ' Writes and reads are totals since the members started.'}
          {reported.unreachable > 0 &&
            ` The reads and watchers of ${counted(reported.unreachable, 'member')} are missing.`}
        </UsageView>
      )}
    </>
  );
}

function Counted(props: { prefix: KeyText; part: Part; onPart: (part: Part) => void }) {
  const { prefix, part, onPart } = props;
  const [openedMs] = useState(Date.now());
  const options = scan<CountLine, CountLine>(
    ['sizes', prefix, part, openedMs],
    () => ({ prefix, ...part }),
    (_, line) => line,
  );
  const query = useRead(options);
  const { sizes, looked = 0, total = 0 } = query.data ?? {};
  const open = (row: Figures): void =>
    row.prefix === ''
      ? onPart({ ...part, skipped: part.skipped + sizes!.length - 1 })
      : openNamed(row);
  return (
    <>
      <div class="state">
        {sizes &&
          `${looked < total ? `${countText(looked)} of ` : ''}${counted(total, 'key')} read`}
        {query.isFetching ? (
          <button onClick={() => void queryClient.cancelQueries(options)}>Stop</button>
        ) : (
          <button onClick={() => void query.refetch()}>Count again</button>
        )}
      </div>
      <Freshness of={[query]} />
      <ReadablePrefixes failure={query.failureReason} onOpen={(one) => go('usage', one)} />
      {sizes && (
        <UsageView prefix={prefix} sizes={sizes} onOpen={open}>
          {SIZE_HINT} Earlier revisions are not included. Writes are those since each key was
          created.
        </UsageView>
      )}
    </>
  );
}
