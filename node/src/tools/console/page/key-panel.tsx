// The panel for one key: its metadata, value and history.
import { keepPreviousData } from '@tanstack/preact-query';
import { useContext, useState } from 'preact/hooks';
import type { Form, KeyText, StoredKey, ValueResponse } from '../messages.ts';
import { afterDiscarding, showDialog } from './dialog.tsx';
import { Editor } from './editor.tsx';
import { Freshness, ProblemBox } from './freshness.tsx';
import { HistoryView } from './history-view.tsx';
import { Area, read, useRead } from './queries.ts';
import { go } from './routing.ts';
import { DeleteDialog } from './selection-bar.tsx';
import { countText, counted, keyLabel, sizeText } from './text.ts';
import { ValueBar, ValueView } from './value-view.tsx';

const NOT_EDITABLE = {
  kind: 'request',
  message: 'Kubernetes objects cannot be edited here.',
  advice:
    'Use kubectl edit, so that the API server validates the change and notifies the controllers.',
} as const;

/** The next key is shown in the same format, unless that is hex. */
let preferredForm: Form | undefined;

export function NewKeyPanel({ onClose }: { onClose: (saved?: KeyText) => void }) {
  return (
    <section class="key-panel" aria-label="Key">
      <h2>New key</h2>
      <Editor onClose={onClose} />
    </section>
  );
}

export function KeyPanel({ name }: { name: KeyText }) {
  const [tab, setTab] = useState('Value');
  const [form, setForm] = useState(preferredForm);
  const [edited, setEdited] = useState<StoredKey>();
  const options = read<ValueResponse>('key', { key: name, form });
  const query = useRead({ ...options, placeholderData: keepPreviousData, gcTime: 0 });
  const stored = query.data?.stored;
  const choose = (one: Form): void => {
    if (one !== 'hex') preferredForm = one;
    setForm(one);
  };
  const show = (one: string): void => {
    setEdited(undefined);
    setTab(one);
  };
  const body = edited ? (
    <Editor edited={edited} current={query.data} onClose={() => setEdited(undefined)} />
  ) : tab === 'Value' && stored ? (
    <Value stored={stored} onForm={choose} onEdit={() => setEdited(stored)} />
  ) : (
    query.data && (
      <HistoryView
        name={name}
        present={stored?.modRevision ?? 0}
        onRestored={() => show('Value')}
      />
    )
  );
  return (
    <section class="key-panel" aria-label="Key">
      <header>
        <h2>
          <bdi>{keyLabel(name)}</bdi>
        </h2>
        <button onClick={() => void navigator.clipboard.writeText(keyLabel(name))}>
          Copy name
        </button>
        <button aria-label="Close" title="Esc" onClick={() => go('keys')}>
          ✕
        </button>
      </header>
      <Freshness of={[query]} />
      {query.data && <Facts {...query.data} />}
      <div class="tabs" role="tablist">
        {['Value', 'History'].map((one) => (
          <button
            role="tab"
            aria-selected={tab === one}
            onClick={() => afterDiscarding(() => show(one))}
          >
            {one}
          </button>
        ))}
      </div>
      {body}
    </section>
  );
}

function Facts({ stored, revision }: ValueResponse) {
  if (stored === undefined)
    return <p class="facts">does not exist at revision {countText(revision)}</p>;
  const { type, bytes, modRevision, version, createRevision, lease } = stored;
  return (
    <p class="facts">
      {type && <strong>{type}</strong>}
      <span>{sizeText(bytes)}</span>
      <span>revision {countText(modRevision)}</span>
      <span>
        written {counted(version, 'time')} since revision {countText(createRevision)}
      </span>
      {lease !== '' && <button onClick={() => go('leases', lease)}>lease {lease}</button>}
    </p>
  );
}

function Value(props: { stored: StoredKey; onForm: (form: Form) => void; onEdit: () => void }) {
  const { stored, onForm, onEdit } = props;
  const { key, modRevision, form, isKubernetes } = stored;
  const { isWritable } = useContext(Area);
  const [isRefused, setRefused] = useState(false);
  const remove = (): void =>
    showDialog(<DeleteDialog entries={[{ kind: 'key', key }]} revision={modRevision} />);
  return (
    <>
      <ValueBar stored={stored} onForm={onForm}>
        {isWritable && (
          <button onClick={isKubernetes ? () => setRefused(true) : onEdit}>Edit</button>
        )}
        {isWritable && <button onClick={remove}>Delete …</button>}
      </ValueBar>
      {isRefused && <ProblemBox problem={NOT_EDITABLE} />}
      <ValueView {...stored} key={form} />
    </>
  );
}
