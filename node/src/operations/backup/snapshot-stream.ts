// Streams a member's snapshot together with a fingerprint of its content.
//
// A snapshot is consistent, but the API does not report its revision. So this requests the member's
// hash, starts the snapshot, waits for the first bytes, and counts the keys. If no compaction
// happened in between, the snapshot has exactly that content at that revision. It may also contain
// later writes, up to the member's revision at the second request.
import { isEtcdError, type Client } from '../../foundation/client/index.ts';
import { BackupError } from './errors.ts';
import type { ContentMark } from './manifest.ts';
import { streamOf } from './pieces.ts';
import { contentMark, type SourceMember } from './source.ts';

/** An attempt fails only if a compaction coincides with the start of the snapshot. */
const MAX_ATTEMPTS = 5;

export interface PinnedSnapshot {
  readonly content: ContentMark;
  readonly newestRevision: number;
  /** Must be read to the end or released with `cancel`. The reader checks the final SHA-256. */
  readonly bytes: AsyncIterable<Uint8Array>;
  cancel(): void;
}

/** @throws BackupError Source if a compaction interferes with every attempt */
export async function pinnedSnapshot(
  client: Client,
  member: SourceMember,
): Promise<PinnedSnapshot> {
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    const pinned = await tryToPin(client, member);
    if (pinned !== undefined) return pinned;
  }
  throw new BackupError(
    'Source',
    `cannot take a snapshot of ${member.name}: a compaction interrupted every attempt`,
  );
}

async function tryToPin(
  client: Client,
  { endpoint }: SourceMember,
): Promise<PinnedSnapshot | undefined> {
  const abort = new AbortController();
  try {
    const content = await contentMark(client, endpoint);
    const stream = client.maintenance.snapshot({
      endpoint,
      timeoutMs: Infinity,
      signal: abort.signal,
      skipHashCheck: true,
    });
    const first = await stream.next();
    // The oldest readable revision stays readable until the next compaction. Counting all keys is
    // exempt from rate limits.
    const revision = Math.max(content.compactRevision, 1);
    const { header: after } = await client.range('', {
      prefix: true,
      countOnly: true,
      revision,
      serializable: true,
      endpoint,
    });
    if (first.done === true) {
      abort.abort();
      await stream.return().catch(() => {});
      return undefined;
    }
    return {
      content,
      newestRevision: after.revision,
      bytes: streamOf(first.value, stream),
      cancel: () => abort.abort(),
    };
  } catch (error) {
    abort.abort();
    if (isEtcdError(error, 'Compacted')) return undefined;
    throw error;
  }
}
