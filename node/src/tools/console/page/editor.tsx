// The value editor. It saves only if the key has not changed since it was displayed.
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { KeyText, StoredKey, ValueResponse } from '../messages.ts';
import { useChange } from './change.tsx';
import { Choice } from './choice.tsx';
import { afterDiscarding, unsaved } from './dialog.tsx';
import { ProblemBox } from './freshness.tsx';
import { bytesFromBase64, read as bytesOf, write, type Notation } from './notation.ts';
import { read, useRead } from './queries.ts';
import { countText, keyFromLabel, keyLabel } from './text.ts';
import { ValueView } from './value-view.tsx';

const NOTATIONS = { text: 'Text', hex: 'Hex', base64: 'Base64' } as const;

interface EditorProps {
  /** The version that was displayed, and the key as it is now. Both are absent for a new key. */
  readonly edited?: StoredKey;
  readonly current?: ValueResponse | undefined;
  readonly onClose: (saved?: KeyText) => void;
}

/** A value that is displayed as hex, or that a text area would change, is edited as hex. */
function firstDraft(edited: StoredKey | undefined) {
  const bytes = bytesFromBase64(edited?.base64 ?? '');
  const draftIn = (notation: Notation) => ({ ...write(bytes, notation), notation, isTyped: false });
  try {
    return { ...draftIn(edited?.form === 'hex' ? 'hex' : 'text'), message: '' };
  } catch (error) {
    return { ...draftIn('hex'), message: (error as Error).message }; // `write` throws only Errors
  }
}

/** The text in the editor, and what is wrong with it. */
function useDraft(edited: StoredKey | undefined) {
  const [draft, setDraft] = useState(() => firstDraft(edited));
  const attempt = (work: (bytes: Uint8Array<ArrayBuffer>) => void): void => {
    try {
      work(bytesOf(draft, draft.notation));
    } catch (error) {
      setDraft({ ...draft, message: (error as Error).message }); // as above
    }
  };
  const isWarned = draft.message.startsWith('Invalid JSON');
  const checksJson = edited?.forms.includes('json') && draft.notation === 'text' && !isWarned;
  return {
    ...draft,
    isWarned,
    type: (text: string) => setDraft({ ...draft, text, message: '', isTyped: true }),
    convert: (notation: Notation) =>
      attempt((bytes) => setDraft({ ...draft, ...write(bytes, notation), notation, message: '' })),
    ifValid: (use: (bytes: Uint8Array<ArrayBuffer>) => void) =>
      attempt((bytes) => {
        if (checksJson) requireJson(draft.text);
        use(bytes);
      }),
  };
}

function requireJson(text: string): void {
  try {
    JSON.parse(text);
  } catch (error) {
    throw new Error(`Invalid JSON: ${(error as SyntaxError).message}`, { cause: error });
  }
}

function press(event: KeyboardEvent, save: () => void, cancel: () => void): void {
  if (event.key === 'Enter' && (event.ctrlKey || event.metaKey) && !event.repeat) save();
  if (event.key !== 'Escape' || event.isComposing) return;
  // The same key press must not also close the panel, or the dialog that it opens.
  event.stopPropagation();
  event.preventDefault();
  cancel();
}

export function Editor({ edited, current, onClose }: EditorProps) {
  const draft = useDraft(edited);
  const [name, setName] = useState('');
  const key = edited?.key ?? keyFromLabel(name);
  const change = useChange('put', 'saved', () => {
    unsaved.discard = undefined;
    onClose(key);
  });
  const failure = change.result?.failure;
  // For a new key whose name turns out to be taken.
  const enabled = edited === undefined && failure?.kind === 'changed';
  const taken = useRead({ ...read<ValueResponse>('key', { key }), enabled, gcTime: 0 });
  const other = current ?? taken.data;
  const expected = edited?.modRevision ?? 0;

  const form = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => form.current!.querySelector<HTMLElement>('input, textarea')!.focus(), []);
  useLayoutEffect(() => {
    if (draft.isTyped || name !== '') unsaved.discard = () => onClose();
    return () => (unsaved.discard = undefined);
  }, [draft.isTyped, name]);

  const saveOver = (revision: number): void =>
    draft.ifValid((body) => change.start({ parameters: { key, expected: revision }, body }));
  const save = (): void => void (change.isRunning || saveOver(expected));
  const cancel = (): void => afterDiscarding(() => onClose());
  return (
    <div class="editor" ref={form} onKeyDown={(event) => press(event, save, cancel)}>
      {edited === undefined && (
        <input
          placeholder="Key name"
          aria-label="Key name"
          readOnly={change.isRunning}
          onInput={({ currentTarget }) => setName(currentTarget.value)}
        />
      )}
      <textarea
        spellcheck={false}
        aria-label="Value"
        readOnly={change.isRunning}
        value={draft.text}
        onInput={({ currentTarget }) => draft.type(currentTarget.value)}
      />
      {draft.message && <ProblemBox problem={{ kind: 'request', message: draft.message }} />}
      {failure && <ProblemBox problem={failure} />}
      {other && (other.stored?.modRevision ?? 0) !== expected && !change.isRunning && (
        <Conflict
          name={key}
          other={other.stored}
          hadLease={Boolean(edited?.lease)}
          onSave={saveOver}
        />
      )}
      <div class="buttons">
        <Choice
          label="Encoding"
          options={NOTATIONS}
          value={draft.notation}
          onChange={draft.convert}
        />
        <button onClick={cancel}>Cancel</button>
        <button class="primary" disabled={change.isRunning} onClick={save}>
          {draft.isWarned ? 'Save anyway' : 'Save'}
        </button>
      </div>
    </div>
  );
}

interface ConflictProps {
  readonly name: KeyText;
  readonly other: StoredKey | undefined;
  readonly hadLease: boolean;
  readonly onSave: (expected: number) => void;
}

function Conflict({ name, other, hadLease, onSave }: ConflictProps) {
  const revision = other?.modRevision ?? 0;
  return (
    <div class="conflict">
      <div class="bar">
        {other
          ? `The key ${keyLabel(name)} was changed in the meantime. This is its value at revision ${countText(revision)}.`
          : `The key ${keyLabel(name)} was deleted in the meantime.`}
        {!other?.isKubernetes && (
          <button onClick={() => onSave(revision)}>
            {other ? 'Replace this value' : `Create it again${hadLease ? ', without a lease' : ''}`}
          </button>
        )}
      </div>
      {other && <ValueView {...other} key="other" />}
    </div>
  );
}
