// The Leases tab: locks and elections, followed by each lease's remaining TTL and keys.
import { useContext, useMemo } from 'preact/hooks';
import type { KeyText, LeaseFacts, LeasePreview, Leases, Queue } from '../messages.ts';
import { ChangeDialog, usePreview } from './change.tsx';
import { Names, showDialog } from './dialog.tsx';
import { Freshness } from './freshness.tsx';
import { Area, read, useRead } from './queries.ts';
import { go } from './routing.ts';
import { countText, counted, keyLabel, spanText } from './text.ts';
import { VirtualList } from './virtual-list.tsx';

export function LeasesArea({ argument: wanted }: { argument: string }) {
  const query = useRead(read<Leases>('leases', { wanted }));
  const rows = useMemo(() => {
    const rank = ({ id, count }: LeaseFacts): number => (id === wanted ? Infinity : count);
    return query.data?.leases.toSorted((a, b) => rank(b) - rank(a) || (a.id < b.id ? -1 : 1)) ?? [];
  }, [query.data]);
  if (query.data === undefined) return <Freshness of={[query]} />;
  const { queues, queueCount, unread, isRestricted } = query.data;
  return (
    <>
      <Freshness of={[query]} />
      <h2>Locks and elections</h2>
      <div class="locks">
        {queues.map((queue) => (
          <QueueCard key={`${queue.isLock} ${queue.name}`} {...queue} />
        ))}
        {queueCount > queues.length && <p>and {countText(queueCount - queues.length)} more</p>}
        {queueCount + unread === 0 && !isRestricted && (
          <p class="empty">There are no active locks or elections.</p>
        )}
      </div>
      <h2>Leases</h2>
      <p class="state">
        {rows.length + unread === 0 && !isRestricted
          ? 'There are no leases.'
          : counted(rows.length, 'lease')}
        {unread > 0 &&
          `, and ${countText(unread)} that you cannot read or that exceed the limit. They may hold locks too.`}
        {isRestricted &&
          `${unread > 0 ? '' : '.'} Only leases with keys that you can read are listed, and only those keys.`}
        {wanted !== '' && rows[0]?.id !== wanted && ` Lease ${wanted} is not among them.`}
      </p>
      <VirtualList
        role="listbox"
        label="Leases"
        rows={rows}
        attributes={({ id }) => ({ class: id === wanted ? 'lease wanted' : 'lease' })}
        onOpen={({ keys: [key] }) => key !== undefined && go('keys', key)}
      >
        {(lease) => <LeaseCells {...lease} />}
      </VirtualList>
    </>
  );
}

const KeyLink = ({ name, text }: { name: KeyText; text?: string }) => (
  <button class="link" title={keyLabel(name)} onClick={() => go('keys', name)}>
    {text ?? keyLabel(name)}
  </button>
);

function QueueCard({ name, isLock, count, entries }: Queue) {
  return (
    <article>
      <h3>
        <bdi>{keyLabel(name)}</bdi>
      </h3>
      {!isLock && <p class="hint">An election, in which the first leads, or a service registry.</p>}
      <ol>
        {entries.map(({ key, lease, value }, i) =>
          key === name + lease ? (
            <li key={key}>
              <KeyLink name={key} text={isLock ? `lease ${lease}` : keyLabel(value)} />
              {isLock && (i === 0 ? ' (holder)' : ' (waiting)')}
            </li>
          ) : (
            <li key={key}>
              <KeyLink name={key} /> (an older key that blocks this lock)
            </li>
          ),
        )}
      </ol>
      {count > entries.length && <p>and {countText(count - entries.length)} more</p>}
    </article>
  );
}

/** The TTL does not count down between two reads, because the holder probably renews the lease. */
function LeaseCells({ id, ttl, grantedTtl, count, keys }: LeaseFacts) {
  return (
    <>
      <span class="id">{id}</span>
      <progress max={grantedTtl} value={ttl} aria-label="Time left" />
      <span class="left">
        {ttl === 0 ? 'under 1 s' : spanText(ttl)} of {spanText(grantedTtl)}
      </span>
      <span class="count">{counted(count, 'key')}</span>
      <span class="keys">
        {keys.map((key) => (
          <KeyLink key={key} name={key} />
        ))}
      </span>
      {useContext(Area).isWritable && (
        <button onClick={() => showDialog(<RevokeDialog lease={id} />)}>Revoke …</button>
      )}
    </>
  );
}

function RevokeDialog({ lease }: { lease: string }) {
  const { report, ...preview } = usePreview<LeasePreview>('revoke-preview', {
    parameters: { lease },
  });
  return (
    <ChangeDialog
      title={`Revoke lease ${lease}?`}
      name="revoke"
      action="Revoke"
      verb="deleted"
      isDangerous
      preview={preview}
      request={{ parameters: { lease, digest: report?.digest } }}
    >
      {report && (
        <p>The lease expires immediately, and {counted(report.count, 'key')} will be deleted.</p>
      )}
      {report?.queues.map((name) => (
        <p>
          Its client loses its place in the lock or election <code>{keyLabel(name)}</code>.
        </p>
      ))}
      {report && <Names {...report} />}
    </ChangeDialog>
  );
}
