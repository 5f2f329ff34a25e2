// Copies a snapshot into an empty file in key order, then replays the writes made in the meantime.
import { EtcdError, type FreeSpaceCheck, type Clock } from '../../base/index.ts';
import type { Database, Write } from './database.ts';
import { bucketsOf } from './scan.ts';
import { forEachInSlices } from './slices.ts';
import type { BackendSnapshot } from './snapshot.ts';

/**
 * Commit the new file after this many pairs or bytes, because a commit is serialized without
 * yielding.
 */
const COMMIT_PAIRS = 10_000;
const COMMIT_BYTES = 4 * 1024 * 1024;
/** A journal this short is replayed without yielding. */
const SMALL_JOURNAL = 256;

/**
 * @param takeJournal returns the writes since the previous call, or since the snapshot
 * @param checkFreeSpace runs before each commit of the new file
 */
export async function defragmentInto(
  source: BackendSnapshot,
  target: Database,
  takeJournal: () => Write[],
  clock: Clock,
  isCanceled: () => boolean,
  checkFreeSpace: FreeSpaceCheck,
): Promise<void> {
  let pairs = 0;
  let bytes = 0;
  // The next batch is filled while a commit is being written.
  let committing = Promise.resolve();
  const between = async (): Promise<void> => {
    if (isCanceled()) throw new EtcdError('Stopped');
    if (pairs >= COMMIT_PAIRS || bytes >= COMMIT_BYTES) {
      await committing;
      await checkFreeSpace(bytes);
      pairs = bytes = 0;
      committing = target.commit();
      committing.catch(() => undefined); // rethrown when it is awaited
    }
    await clock.yieldNow();
  };
  try {
    for (const { name, tree } of bucketsOf(source.store, source.meta)) {
      target.treeForWrite(name);
      const copy = (key: Uint8Array, value: Uint8Array): void => {
        target.append(name, key, value);
        pairs++;
        bytes += key.length + value.length;
      };
      await forEachInSlices(tree, clock, copy, between);
    }
    for (let journal = takeJournal(); ; journal = takeJournal()) {
      for (let i = 0; i < journal.length; i += SMALL_JOURNAL) {
        target.replay(journal.slice(i, i + SMALL_JOURNAL));
        pairs += SMALL_JOURNAL;
        await between();
      }
      if (journal.length <= SMALL_JOURNAL) break;
    }
  } finally {
    // Wait for the commit after a failure too, because the caller then closes the file.
    await committing;
  }
  await checkFreeSpace(bytes);
  await target.commit();
}
