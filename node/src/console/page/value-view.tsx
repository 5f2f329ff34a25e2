// Displays a value with its field names highlighted.
import { useMemo } from 'preact/hooks';
import type { ShownValue } from '../messages.ts';
import { counted } from './text.ts';

/** Larger values are too slow to highlight. */
const MAX_COLOURED = 300_000;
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
