// Displays a value with its field names highlighted, and the buttons for its formats.
import type { ComponentChildren } from 'preact';
import { useMemo } from 'preact/hooks';
import type { Form, ShownValue, StoredKey } from '../messages.ts';
import { bytesFromBase64, write } from './notation.ts';
import { counted } from './text.ts';

/** Larger values are too slow to highlight. */
const MAX_COLOURED = 300_000;
const FORMS = { yaml: 'YAML', json: 'JSON', text: 'Text', hex: 'Hex' } as const;
const NAME = /^([\s-]*)("(?:[^"\\]|\\.)*"|[^\s"'#][^:#]*)(:(?:\s.*)?)$/;

export function ValueView({ shown, form, omitted, reason }: ShownValue) {
  const isPlain = (form !== 'yaml' && form !== 'json') || shown.length > MAX_COLOURED;
  const contents = useMemo(() => (isPlain ? shown : shown.split('\n').map(highlighted)), [shown]);
  if (shown === '') return <p class="empty">The value is empty.</p>;
  const rest = counted(omitted, form === 'hex' ? 'more byte' : 'more character');
  return (
    <>
      {reason && <p class="hint">{reason}</p>}
      {omitted > 0 && (
        <p class="hint">Not shown: {rest}. Copy or export the value to get all of it.</p>
      )}
      <pre class={`value ${form}`} tabIndex={0} aria-label="Value">
        {contents}
      </pre>
    </>
  );
}

function highlighted(line: string) {
  const [, indent, name, rest] = NAME.exec(line) ?? [];
  return name === undefined ? `${line}\n` : [indent, <span class="name">{name}</span>, `${rest}\n`];
}

interface BarProps {
  readonly stored: StoredKey;
  readonly onForm: (form: Form) => void;
  /** Further buttons. */
  readonly children?: ComponentChildren;
}

export function ValueBar({ stored, onForm, children }: BarProps) {
  const { forms, form } = stored;
  return (
    <div class="bar">
      <div class="forms" role="group" aria-label="Format">
        {forms.map((one) => (
          <button aria-pressed={one === form} onClick={() => onForm(one)}>
            {FORMS[one]}
          </button>
        ))}
      </div>
      <button onClick={() => void navigator.clipboard.writeText(wholeText(stored))}>
        {form === 'hex' ? 'Copy hex' : 'Copy'}
      </button>
      {children}
    </div>
  );
}

/** Without the offsets of a hex dump, and without a limit. */
function wholeText({ form, shown, omitted, base64, isKubernetes }: StoredKey): string {
  if (form === 'hex') return write(bytesFromBase64(base64), 'hex').text.replaceAll(/\s/g, '');
  return omitted === 0 || isKubernetes ? shown : new TextDecoder().decode(bytesFromBase64(base64));
}
