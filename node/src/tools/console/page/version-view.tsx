// One version of a key: its difference from any other, its whole value, and restoring it.
import { useContext, useState } from 'preact/hooks';
import type { Difference, Form, KeyText, ValueResponse, Version } from '../messages.ts';
import { problemOf } from './calls.ts';
import { ChangeDialog } from './change.tsx';
import { Choice } from './choice.tsx';
import { showDialog } from './dialog.tsx';
import { ProblemBox } from './freshness.tsx';
import { LeaseQuestion } from './import-dialog.tsx';
import { Area, read, useRead } from './queries.ts';
import { countText, keyLabel } from './text.ts';
import { ValueBar, ValueView } from './value-view.tsx';

const SIGNS: Readonly<Record<string, string>> = { '+': 'added', '-': 'removed', l: 'at' };

export interface HistoryProps {
  readonly name: KeyText;
  /** The key's current modRevision, or 0 if it does not exist. */
  readonly present: number;
  readonly onRestored: () => void;
}

interface VersionProps extends HistoryProps {
  readonly version: Version;
  readonly previous: Version | undefined;
  /** All that are listed. */
  readonly versions: readonly Version[];
}

export function VersionView({ version, previous, versions, ...props }: VersionProps) {
  const { isWritable } = useContext(Area);
  const [wantsWhole, setWantsWhole] = useState(false);
  // It stays when newer versions push it out of the list.
  const [chosen, setChosen] = useState<Version>();
  const { modRevision } = version;
  const listed = (revision: number | undefined) =>
    versions.find((one) => one.modRevision === revision);
  const base =
    chosen && chosen.modRevision !== modRevision
      ? (listed(chosen.modRevision) ?? chosen)
      : previous;
  const others = [...versions, base ?? version].filter((one) => one.modRevision !== modRevision);
  const isPut = version.type === 'put';
  const isWhole = wantsWhole && isPut;
  return (
    <div class="difference">
      <div class="bar">
        Revision {countText(modRevision)}
        {!isPut && ', which deleted the key'}
        {!isWhole && others.length > 0 && (
          <Choice
            label="Compare with"
            options={baseOptions(others, base, props.present)}
            value={`at ${base?.modRevision ?? 0}`}
            onChange={(value) => setChosen(listed(Number(value.slice('at '.length))))}
          />
        )}
        {isPut && (
          <button onClick={() => setWantsWhole(!isWhole)}>
            {isWhole ? 'Difference' : 'Whole value'}
          </button>
        )}
        {isWritable && isPut && modRevision !== props.present && (
          <button onClick={() => showDialog(<RestoreDialog {...props} version={version} />)}>
            Restore this version
          </button>
        )}
      </div>
      {isWhole ? <WholeValue {...version} /> : <DifferenceView version={version} base={base} />}
    </div>
  );
}

/** The names are not plain numbers, which an object would sort oldest first. */
function baseOptions(others: readonly Version[], base: Version | undefined, present: number) {
  const options = others.map(({ modRevision, type }) => {
    const remark = type === 'delete' ? ' (deleted)' : modRevision === present ? ' (current)' : '';
    return [`at ${modRevision}`, `compared with ${countText(modRevision)}${remark}`] as const;
  });
  return { ...Object.fromEntries(options), ...(!base && { 'at 0': 'compared with nothing' }) };
}

function DifferenceView({ version, base }: { version: Version; base: Version | undefined }) {
  const { key } = version;
  const [from, to] = [base, version].map((one) => (one?.type === 'put' ? one.readableAt : 0));
  const { data, failureReason } = useRead({
    ...read<Difference>('difference', { key, from, to }, Infinity),
    // `readableAt` moves on with the cluster's revision, but the versions stay the same.
    queryKey: ['difference', key, base?.modRevision, version.modRevision],
  });
  return (
    <>
      {!data && failureReason && <ProblemBox problem={problemOf(failureReason)} />}
      {data?.note && <p>{data.note}</p>}
      {data && data.lines.length > 0 && (
        <pre class="value lines" tabIndex={0} aria-label="Difference">
          {data.lines.map((line) => (
            <span class={SIGNS[line[0]!]}>{`${line}\n`}</span>
          ))}
        </pre>
      )}
    </>
  );
}

function WholeValue({ key, modRevision, readableAt }: Version) {
  const [form, setForm] = useState<Form>();
  const { data, failureReason } = useRead({
    ...read<ValueResponse>('key', { key, form, revision: readableAt }, Infinity),
    queryKey: ['version', key, modRevision, form],
  });
  if (!data?.stored) return failureReason && <ProblemBox problem={problemOf(failureReason)} />;
  return (
    <>
      <ValueBar stored={data.stored} onForm={setForm} />
      <ValueView {...data.stored} key={form} />
    </>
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
      <p>
        <code>{keyLabel(name)}</code> will be set to its value at revision{' '}
        {countText(version.modRevision)}.
      </p>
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
