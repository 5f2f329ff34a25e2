// Writes one key, provided that it has not changed since the page displayed it.
import { isEtcdError } from '../../foundation/base/errors.ts';
import { compare, op, type Client } from '../../foundation/client/index.ts';
import { keyEntries, needing, READ_WRITE } from './denials.ts';
import { keyLabel } from './key-label.ts';
import { keyText } from './key-text.ts';
import { RequestError } from './parameters.ts';

export interface Put {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  /** The modRevision that was displayed, or 0 if the key did not exist. */
  readonly expected: number;
  /** For a new key. An existing key keeps its own. */
  readonly lease?: bigint;
}

export interface Restore extends Pick<Put, 'key' | 'expected'> {
  readonly revision: number;
  /** The user has agreed that a deleted key returns without its lease. */
  readonly dropsLease: boolean;
}

export async function putKey(
  client: Client,
  { key, value, expected, lease = 0n }: Put,
  signal: AbortSignal,
): Promise<void> {
  if (key.length === 0) throw new RequestError('request', 'The key name must not be empty.');
  const result = await client
    .txn()
    .if(compare.modRevision(key, '=', expected))
    .thenDo(op.put(key, value, expected > 0 ? { ignoreLease: true } : { lease }))
    .elseDo(op.get(key, { keysOnly: true }))
    .commit({ signal })
    .catch(needing(READ_WRITE, keyEntries([key])));
  if (result.succeeded) return;
  const [present] = result.results[0].kvs;
  throw new RequestError(
    'changed',
    changedText(nameOf(key), expected, present?.modRevision),
    'Nothing was saved. Review the current value and try again.',
  );
}

export async function restoreKey(
  client: Client,
  { key, expected, revision, dropsLease }: Restore,
  signal: AbortSignal,
): Promise<void> {
  const old = await client.get(key, { revision, signal });
  if (old === undefined)
    throw new RequestError('request', `${nameOf(key)} did not exist at revision ${revision}.`);
  const put = { key, value: old.value, expected, lease: dropsLease ? 0n : old.lease };
  await putKey(client, put, signal).catch((error: unknown) => {
    if (!isEtcdError(error, 'LeaseNotFound')) throw error;
    throw new RequestError('changed', `The lease of ${nameOf(key)} has expired in the meantime.`);
  });
}

const nameOf = (key: Uint8Array): string => keyLabel(keyText(key));

function changedText(name: string, expected: number, present: number | undefined): string {
  if (present === undefined) return `${name} was deleted in the meantime.`;
  return expected === 0
    ? `${name} already exists.`
    : `${name} was changed in the meantime, at revision ${present}.`;
}
