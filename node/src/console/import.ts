// Takes back what an export wrote: first a look at what it would change, then the changes that were looked at.
import { createInterface } from 'node:readline/promises';
import { Readable } from 'node:stream';
import { bytesFromBase64, equalBytes } from '../base/bytes.ts';
import { utf8FromText } from '../base/text.ts';
import { compare, op, type Client, type KeyValue } from '../client/index.ts';
import { keyText } from './key-text.ts';
import type { ImportLine } from './messages.ts';
import { Refusal } from './parameters.ts';

/** etcd takes 128 operations and 1.5 MB a transaction. */
const BATCH_KEYS = 100;
const BATCH_BYTES = 1_000_000;
const MAX_NAMED = 200;

interface Item {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

export interface ImportOptions {
  readonly file: AsyncIterable<Uint8Array>;
  /** That of the look: keys written since then stay as they are. 0: this is the look, and nothing is written. */
  readonly revision: number;
}

/** @throws Refusal that names the line which is no key */
export async function* importKeys(
  client: Client,
  { file, revision }: ImportOptions,
  signal: AbortSignal,
): AsyncGenerator<ImportLine, void, void> {
  const counts = { added: 0, replaced: 0, same: 0 };
  let named = 0;
  let seen = revision;
  for await (const items of batches(file)) {
    const gets = items.map(({ key }) => op.get(key));
    const present = await client
      .txn()
      .thenDo(...gets)
      .commit({ signal });
    const found = present.results.map((result) => ('kvs' in result ? result.kvs[0] : undefined));
    if (seen === 0) seen = present.revision;
    const isSame = (item: Item, i: number): boolean =>
      found[i] !== undefined && equalBytes(found[i].value, item.value);
    const all = items.map((item, i) => ({ item, before: found[i], isSame: isSame(item, i) }));
    const different = all.filter((one) => !one.isSame);
    const isNewer = ({ before }: { before: KeyValue | undefined }): boolean =>
      revision > 0 && (before?.modRevision ?? 0) > revision;
    const kept = different.filter(isNewer);
    const written = different.filter((one) => !isNewer(one));
    if (revision > 0 && written.length > 0) await write(client, written, signal);
    counts.same += all.length - different.length;
    counts.added += written.filter(({ before }) => before === undefined).length;
    counts.replaced += written.filter(({ before }) => before !== undefined).length;
    const names = written.slice(0, Math.max(0, MAX_NAMED - named));
    named += names.length;
    yield {
      ...counts,
      revision: seen,
      changed: kept.map(({ item }) => keyText(item.key)),
      keys: names.map(({ item, before }) => ({
        ...{ key: keyText(item.key), isNew: before === undefined },
      })),
    };
  }
}

/** Keys that exist keep their leases. */
async function write(
  client: Client,
  items: readonly { readonly item: Item; readonly before: KeyValue | undefined }[],
  signal: AbortSignal,
): Promise<void> {
  const { succeeded } = await client
    .txn()
    .if(
      ...items.map(({ item, before }) =>
        compare.modRevision(item.key, '=', before?.modRevision ?? 0),
      ),
    )
    .thenDo(
      ...items.map(({ item, before }) =>
        op.put(item.key, item.value, { ignoreLease: before !== undefined }),
      ),
    )
    .commit({ signal });
  if (!succeeded)
    throw new Refusal(
      'changed',
      'Another client is writing the same keys at this moment.',
      'The keys before were imported. Import the file again for the rest.',
    );
}

async function* batches(file: AsyncIterable<Uint8Array>): AsyncGenerator<Item[], void, void> {
  let items = new Map<string, Item>();
  let bytes = 0;
  let number = 0;
  for await (const line of createInterface({ input: Readable.from(file), crlfDelay: Infinity })) {
    number++;
    const text = number === 1 ? line.replace(/^\ufeff/, '') : line;
    if (text.trim() === '') continue;
    const item = itemOf(text, number);
    const size = item.key.length + item.value.length;
    const name = keyText(item.key);
    // A transaction takes each key once.
    if (items.size >= BATCH_KEYS || bytes + size > BATCH_BYTES || items.has(name)) {
      if (items.size > 0) yield [...items.values()];
      [items, bytes] = [new Map(), 0];
    }
    items.set(name, item);
    bytes += size;
  }
  if (items.size > 0) yield [...items.values()];
}

function itemOf(line: string, number: number): Item {
  let fields: Record<string, unknown> = {};
  try {
    fields = Object(JSON.parse(line)) as Record<string, unknown>; // any value has fields, or none
  } catch {
    // Told below.
  }
  const key = bytesOf(fields['key'], fields['keyBase64']);
  const value = bytesOf(fields['value'], fields['valueBase64']);
  if (key === undefined || key.length === 0 || value === undefined)
    throw new Refusal(
      'request',
      `Line ${number} of the file is no key with its value.`,
      'Import takes what Export here and `binnacle backup export` write: a line of JSON a key, {"key": "greeting", "value": "hello"}',
    );
  return { key, value };
}

function bytesOf(text: unknown, base64: unknown): Uint8Array | undefined {
  if (typeof text === 'string') return utf8FromText(text);
  return typeof base64 === 'string' ? bytesFromBase64(base64) : undefined;
}
