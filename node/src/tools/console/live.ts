// Reads the changes after a revision. The page polls, because a browser has only six connections
// for all its tabs, and because it can then continue from any revision.
import { REVISION_BUMP } from '../../foundation/base/revision-bump.ts';
import { textFromUtf8 } from '../../foundation/base/text.ts';
import { WatchCompactedError } from '../../foundation/client/errors.ts';
import { op, type Client, type WatchEvent } from '../../foundation/client/index.ts';
import type { ClusterReads } from './cluster-reads.ts';
import { eventsUpTo } from './events.ts';
import { factsOf } from './key.ts';
import type { Changes, LiveEvent, ModRevisions } from './messages.ts';
import { firstKey } from './tree.ts';
import { kubernetesObjectOf } from './value.ts';

/** Length of the value preview in the list of changes. */
const PREVIEW_BYTES = 160;
/** Per response. */
const MAX_EVENTS = 5_000;
const MAX_WAIT_MS = 2_000;
/** A restore skips REVISION_BUMP revisions, less those that it did not know to have been issued. */
const MIN_RESTORE_GAP = REVISION_BUMP / 2;
/** etcd allows 128 operations per transaction. */
const BATCH = 100;

/** @param after 0 starts at the current revision */
export async function changesAfter(
  reads: ClusterReads,
  prefix: Uint8Array,
  after: number,
  signal: AbortSignal,
): Promise<Changes> {
  const view = await reads.view();
  await reads.range(firstKey(prefix), { countOnly: true, signal }, view);
  const { revision: latest, isStale } = view;
  const events: LiveEvent[] = [];
  const result = { events, latest, isStale, compacted: 0, isRestored: false };
  if (after === 0) return { ...result, revision: latest };
  // A lower revision is that of a restored cluster, or without a quorum that of a lagging member.
  if (latest < after && !isStale) return { ...result, revision: latest, isRestored: true };

  let revision = after;
  const limited = AbortSignal.any([signal, AbortSignal.timeout(MAX_WAIT_MS)]);
  const options = { prefix: true, startRevision: after + 1, signal: limited };
  try {
    for await (const response of eventsUpTo(reads.client, prefix, latest, options)) {
      for (const event of response.events) events.push(await eventOf(event));
      ({ revision } = response);
      if (events.length >= MAX_EVENTS) break;
    }
    return { ...result, revision };
  } catch (error) {
    if (!(error instanceof WatchCompactedError)) throw error;
    const { compactRevision } = error;
    const gap = compactRevision - revision;
    const isRestored = gap >= MIN_RESTORE_GAP;
    return { ...result, revision: compactRevision, compacted: isRestored ? 0 : gap, isRestored };
  }
}

export async function modRevisionsOf(
  client: Client,
  keys: readonly Uint8Array[],
  revision: number,
  signal: AbortSignal,
): Promise<ModRevisions> {
  const modRevisions: number[] = [];
  for (let i = 0; i < keys.length; i += BATCH) {
    const { results } = await client
      .txn()
      .thenDo(...keys.slice(i, i + BATCH).map((key) => op.get(key, { revision, keysOnly: true })))
      .commit({ signal });
    modRevisions.push(...results.map(({ kvs }) => kvs[0]?.modRevision ?? 0));
  }
  return { modRevisions };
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
