// A database as the Snapshot call sends it: chunks followed by their SHA-256.
import { createHash } from 'node:crypto';
import { concatBytes, equalBytes } from '../../../node/src/foundation/base/index.ts';
import type { SnapshotResponse } from '../../../node/src/foundation/wire/gen/rpc.ts';

const DIGEST_BYTES = 32;

/** The database; undefined if the digest is missing or wrong. */
export function contentOf(messages: readonly SnapshotResponse[]): Uint8Array | undefined {
  const digest = messages.at(-1)?.blob;
  if (digest?.length !== DIGEST_BYTES) return undefined;
  const content = concatBytes(messages.slice(0, -1).map(({ blob }) => blob));
  const due = createHash('sha256').update(content).digest();
  return equalBytes(due, digest) ? content : undefined;
}
