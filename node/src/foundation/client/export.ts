// Writes keys as NDJSON, one key per line, for `binnacle backup export` and the console.
import { printable, textFromUtf8 } from '../base/index.ts';
import type { Client, KeyValue } from './index.ts';

export interface ExportOptions {
  /** 0 means the current revision. */
  readonly revision: number;
  readonly prefix: string;
  /** The member to read from. If undefined, reads are linearizable and go to any member. */
  readonly endpoint?: string;
}

const PAGE_KEYS = 500;

/**
 * Yields newline-terminated lines. Keys and values that are valid UTF-8 are written as text (`key`,
 * `value`), others as base64 (`keyBase64`, `valueBase64`).
 * @throws EtcdError Compacted if the revision is compacted before or during the export
 */
export async function* exportLines(
  client: Client,
  { revision, prefix, endpoint }: ExportOptions,
): AsyncGenerator<string, void, undefined> {
  const keys = client.getAll(prefix, {
    prefix: true,
    revision,
    pageSize: PAGE_KEYS,
    timeoutMs: 60_000,
    ...(endpoint === undefined ? {} : { endpoint, serializable: true }),
  });
  for await (const kv of keys) yield lineOf(kv);
}

type Exported = Pick<
  KeyValue,
  'key' | 'value' | 'createRevision' | 'modRevision' | 'version' | 'lease'
>;

export const lineOf = (kv: Exported): string => `${printable(JSON.stringify(fieldsOf(kv)))}\n`;

export function fieldsOf(kv: Exported): Record<string, string | number> {
  return {
    ...field('key', kv.key),
    ...field('value', kv.value),
    createRevision: kv.createRevision,
    modRevision: kv.modRevision,
    version: kv.version,
    ...(kv.lease === 0n ? {} : { lease: BigInt.asUintN(64, kv.lease).toString(16) }),
  };
}

function field(name: string, bytes: Uint8Array): Record<string, string> {
  const text = textFromUtf8(bytes);
  if (text !== undefined) return { [name]: text };
  return { [`${name}Base64`]: Buffer.from(bytes).toString('base64') };
}
