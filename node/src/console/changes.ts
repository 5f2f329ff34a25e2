// Writes one key, provided that it has not changed since the page displayed it.
import { compare, op, type Client } from '../client/index.ts';
import { keyLabel } from './key-text.ts';
import { RequestError } from './parameters.ts';

export interface Put {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  /** The modRevision that was displayed, or 0 if the key did not exist. */
  readonly expected: number;
}

/**
 * The key keeps its lease.
 * @returns the new revision
 */
export async function putKey(
  client: Client,
  { key, value, expected }: Put,
  signal: AbortSignal,
): Promise<number> {
  if (key.length === 0) throw new RequestError('request', 'The key name must not be empty.');
  const result = await client
    .txn()
    .if(compare.modRevision(key, '=', expected))
    .thenDo(op.put(key, value, { ignoreLease: expected > 0 }))
    .elseDo(op.get(key, { keysOnly: true }))
    .commit({ signal });
  if (result.succeeded) return result.revision;
  const [present] = result.results[0].kvs;
  throw new RequestError(
    'changed',
    changedText(keyLabel(key), expected, present?.modRevision),
    'Nothing was saved. Review the current value and try again.',
  );
}

function changedText(name: string, expected: number, present: number | undefined): string {
  if (present === undefined) return `${name} was deleted in the meantime.`;
  return expected === 0
    ? `${name} already exists.`
    : `${name} was changed in the meantime, at revision ${present}.`;
}
