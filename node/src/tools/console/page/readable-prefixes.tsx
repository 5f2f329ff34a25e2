// After a read was denied, offers the prefixes that the user can read.
import type { KeyText } from '../messages.ts';
import { problemOf } from './calls.ts';
import { read, useRead } from './queries.ts';
import { keyLabel } from './text.ts';

export function ReadablePrefixes(props: { failure: unknown; onOpen: (prefix: KeyText) => void }) {
  const enabled = problemOf(props.failure).kind === 'rights';
  const { data } = useRead({ ...read<{ prefixes: KeyText[] }>('rights', {}, Infinity), enabled });
  if (!enabled || !data?.prefixes.length) return null;
  return (
    <div class="bar">
      You can read
      {data.prefixes.map((prefix) => (
        <button onClick={() => props.onOpen(prefix)}>{keyLabel(prefix)}</button>
      ))}
    </div>
  );
}
