// Streams a snapshot into a database file and verifies its trailing SHA-256.
import { writeStream, type World } from '../../foundation/base/index.ts';
import { DIGEST_BYTES, DigestedStream } from '../../foundation/platform/index.ts';
import { checkFile } from '../storage/index.ts';

/** The snapshot is corrupt or incomplete. */
export class SnapshotError extends Error {
  override readonly name = 'SnapshotError';
}

export interface SnapshotStream extends AsyncIterable<Uint8Array> {
  /** The stream fails unless it equals a snapshot whose SHA-256 this process has checked. */
  readonly isConfirmed?: boolean;
}

/**
 * Streams a snapshot in etcd's format (the database followed by its SHA-256) to `path`, and checks
 * every page. The file contents are durable on return, but the caller must sync the directory.
 * @param sha256 the hex digest of the whole stream, if known
 * @throws SnapshotError if verification fails; the caller must then remove the file
 */
export async function placeSnapshot(
  world: World,
  content: SnapshotStream,
  path: string,
  sha256?: string,
): Promise<{ databaseBytes: number }> {
  const snapshot = content.isConfirmed ? undefined : DigestedStream.of(content);
  const file = await world.disk.open(path, 'create');
  let databaseBytes: number;
  try {
    await file.truncate(0);
    databaseBytes = Math.max(0, (await writeStream(file, snapshot ?? content)) - DIGEST_BYTES);
    await file.truncate(databaseBytes);
    await file.datasync();
  } finally {
    await file.close();
  }
  if (sha256 !== undefined && snapshot?.sha256 !== sha256) {
    throw new SnapshotError('the snapshot does not match its SHA-256');
  }
  if (snapshot?.endsWithOwnDigest === false) {
    throw new SnapshotError('the database does not match the SHA-256 at the end of the snapshot');
  }
  const problems = await checkFile(world, path);
  if (problems.length > 0) throw new SnapshotError(problems.join('\n'));
  return { databaseBytes };
}
