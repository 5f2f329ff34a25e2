// Reads .snap files the way etcd does when it starts on the data directory.
import type { Disk } from '../../../../foundation/base/index.ts';
import type { Snapshot } from '../../../../foundation/wire/gen/raft.ts';
import { decodeSnapshotFile, isSnapshotFileName } from '../snapshot-file.ts';

/**
 * The newest snapshot that the WAL records.
 * @throws Error if it or a newer file is corrupt
 */
export async function loadSnapshot(
  disk: Disk,
  directory: string,
  known: readonly { readonly index: number; readonly term: number }[],
): Promise<Snapshot | undefined> {
  for (const name of (await disk.list(directory)).filter(isSnapshotFileName).sort().reverse()) {
    const file = await disk.open(`${directory}/${name}`, 'read');
    const content = new Uint8Array(file.size());
    await file.readAtAsync(content, 0);
    await file.close();
    const snapshot = decodeSnapshotFile(content);
    const { metadata } = snapshot;
    if (known.some(({ index, term }) => index === metadata?.index && term === metadata.term))
      return snapshot;
  }
  return undefined;
}
