// Reads a backup from its destination: resumes interrupted downloads, decrypts, decompresses, and
// checks the data against the manifest.
import { setTimeout as sleep } from 'node:timers/promises';
import { backoffDelayMs, messageOf } from '../../foundation/base/index.ts';
import { DigestedStream } from '../../foundation/platform/index.ts';
import type { SnapshotStream } from '../../store/member-data/index.ts';
import { decompress } from './compression.ts';
import type { Destination } from './destinations/destination.ts';
import { decryptionKey, open, type SealingKey } from './encryption.ts';
import { BackupError, isBackupError } from './errors.ts';
import type { Manifest } from './manifest.ts';
import type { Receipt } from './receipt.ts';

/** Consecutive failures without progress. The delay doubles after each one. */
const MAX_FAILURES = 6;
const FIRST_PAUSE_MS = 100;
const FINAL_ERRORS = ['NotFound', 'Damaged', 'Interrupted'] as const;

export type StoredSnapshot = Pick<
  Manifest,
  'name' | 'data' | 'snapshot' | 'compression' | 'encryption'
>;

/**
 * Streams a backup's snapshot in etcd's format.
 * @throws BackupError Damaged if the data differs from what was saved, possibly only at the end of
 * the stream; also Key, NotFound, Destination
 */
export function readSnapshot(
  destination: Destination,
  manifest: StoredSnapshot,
  key: SealingKey | undefined,
  firstPauseMs = FIRST_PAUSE_MS,
): DigestedStream {
  const { data, snapshot } = manifest;
  const check = (): void => {
    if (stored.bytes !== data.bytes || stored.sha256 !== data.sha256) {
      throw new BackupError(
        'Damaged',
        `${data.object} has ${stored.bytes} bytes with SHA-256 ${stored.sha256}, but its manifest records ${data.bytes} bytes with SHA-256 ${data.sha256}`,
      );
    }
    if (plain.sha256 !== snapshot.sha256) {
      throw new BackupError(
        'Damaged',
        `the decoded content of ${data.object} does not match its manifest`,
      );
    }
  };
  const content = readResuming(destination, data.object, data.bytes, firstPauseMs);
  const stored = new DigestedStream(content, isEncoded(manifest) ? undefined : check);
  const plain = isEncoded(manifest)
    ? new DigestedStream(decoded(stored, manifest, key), check)
    : stored;
  return plain;
}

/** Like `readSnapshot`, for a backup that this process has saved with `receipt`. */
export function readBack(
  destination: Destination,
  manifest: StoredSnapshot,
  key: SealingKey | undefined,
  receipt: Receipt,
): SnapshotStream {
  const { data, name } = manifest;
  const stored = receipt.confirm(
    data.object,
    readResuming(destination, data.object, data.bytes, FIRST_PAUSE_MS),
  );
  const plain = isEncoded(manifest)
    ? receipt.confirm(name, decoded(stored, manifest, key))
    : stored;
  return Object.assign(plain, { isConfirmed: true });
}

const isEncoded = ({ compression, encryption }: StoredSnapshot): boolean =>
  compression !== undefined || encryption !== null;

async function* decoded(
  stored: AsyncIterable<Uint8Array>,
  { name, data, snapshot, compression, encryption }: StoredSnapshot,
  key: SealingKey | undefined,
): AsyncGenerator<Uint8Array, void, undefined> {
  const opened = encryption
    ? open(stored, decryptionKey(key, encryption.keyId, name), name)
    : stored;
  yield* compression ? decompress(opened, snapshot.bytes, data.object) : opened;
}

/** Streams an object, resuming at the same offset when the connection breaks. */
async function* readResuming(
  destination: Destination,
  object: string,
  bytes: number,
  firstPauseMs: number,
): AsyncGenerator<Uint8Array, void, undefined> {
  let position = 0;
  let failures = 0;
  for (;;) {
    const from = position;
    let problem: unknown = new Error(`the connection closed at byte ${position} of ${bytes}`);
    try {
      for await (const piece of destination.read(object, from)) {
        position += piece.length;
        if (piece.length > 0) failures = 0;
        yield piece;
      }
      // An object that ends at the same offset twice is truncated. The checksum comparison reports
      // that, as well as excess data.
      if (position >= bytes || (position === from && failures > 0)) return;
    } catch (error) {
      if (FINAL_ERRORS.some((code) => isBackupError(error, code))) throw error;
      problem = error;
    }
    if (++failures > MAX_FAILURES) {
      throw isBackupError(problem)
        ? problem
        : new BackupError('Destination', `reading ${object} failed: ${messageOf(problem)}`);
    }
    await sleep(backoffDelayMs(failures - 1, firstPauseMs));
  }
}
