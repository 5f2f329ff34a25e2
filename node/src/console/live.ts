// Streams changes as they happen.
import type { Client, WatchEvent } from '../client/index.ts';
import { textFromUtf8 } from '../base/text.ts';
import { factsOf } from './key.ts';
import type { LiveEvent, LiveLine } from './messages.ts';
import { kubernetesObjectOf } from './value.ts';

/** Length of the value preview in the list of changes. */
const PREVIEW_BYTES = 160;

export async function* changesOf(
  client: Client,
  key: Uint8Array,
  isPrefix: boolean,
  signal: AbortSignal,
): AsyncGenerator<LiveLine, void, void> {
  const watch = client.watch(key, { prefix: isPrefix, signal });
  yield { events: [], revision: await watch.created };
  // A slow page applies backpressure to the server, so no events are dropped.
  for await (const { events, revision } of watch)
    yield { events: await Promise.all(events.map(eventOf)), revision };
}

const eventOf = async ({ type, kv }: WatchEvent): Promise<LiveEvent> => ({
  type,
  readableAt: kv.modRevision,
  ...factsOf(kv),
  preview: type === 'delete' ? '' : await previewOf(kv.value),
});

export async function previewOf(value: Uint8Array): Promise<string> {
  const object = await kubernetesObjectOf(value);
  if (object !== undefined) return JSON.stringify(changesFirst(object)).slice(0, PREVIEW_BYTES);
  const part = value.subarray(0, PREVIEW_BYTES);
  // The cut may split a multi-byte character.
  const text = [0, 1, 2, 3]
    .map((less) => textFromUtf8(part.subarray(0, part.length - less)))
    .find((one) => one !== undefined);
  // oxlint-disable-next-line no-control-regex -- detects binary data
  if (text !== undefined && !/[\0-\x08]/.test(text)) return text.replaceAll(/\s+/g, ' ');
  // Shows the readable strings in binary data such as protobuf.
  return Buffer.from(part)
    .toString('latin1')
    .replaceAll(/[^!-~]+/g, ' ')
    .trim();
}

/**
 * The key already identifies the object, so the preview starts with scalar fields and the status,
 * where changes usually are.
 */
function changesFirst(object: object): object {
  const {
    apiVersion: _,
    kind: __,
    metadata: ___,
    status,
    ...rest
  } = object as Record<string, unknown>; // any object can be indexed
  const isSingle = ([, value]: [string, unknown]): boolean => typeof value !== 'object';
  const fields = Object.entries({ ...(status !== undefined && { status }), ...rest });
  return Object.fromEntries([
    ...fields.filter(isSingle),
    ...fields.filter((field) => !isSingle(field)),
  ]);
}
