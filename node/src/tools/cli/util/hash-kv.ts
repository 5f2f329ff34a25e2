// Computes HashKV of a database file without modifying it.
import {
  concatBytes,
  NO_LEASE,
  SILENT_LOGGER,
  type Clock,
} from '../../../foundation/base/index.ts';
import {
  finderOf,
  MvccStore,
  ReadOnlyBackend,
  type Bucket,
  type KeyValueBackend,
  type LeaseAttacher,
} from '../../../store/storage/index.ts';
import { withDecompressed } from '../../../operations/recovery/offline/compressed-snapshot.ts';
import { requireFile, type Tool } from '../../../operations/recovery/offline/world.ts';

export interface FileHash {
  readonly hash: number;
  readonly hashRevision: number;
  readonly compactRevision: number;
}

/**
 * @param revision 0 means the latest.
 * @throws EtcdError Compacted, FutureRev; BackendCorruptError
 */
export async function hashKvOfFile(tool: Tool, path: string, revision: number): Promise<FileHash> {
  await requireFile(tool, path);
  return withDecompressed(path, (file) => hashOf(tool, file, revision));
}

async function hashOf(tool: Tool, path: string, revision: number): Promise<FileHash> {
  const file = await ReadOnlyBackend.peek(tool.world, path);
  try {
    const { clock } = tool.world;
    const store = await openStore(file, clock);
    const result = await store.hashKv(revision);
    await store.close();
    return {
      hash: result.hash,
      hashRevision: result.revision,
      compactRevision: result.compactRevision,
    };
  } finally {
    await file.close();
  }
}

/**
 * Opens a store over a read-only file. An interrupted compaction is completed in the index only.
 */
function openStore(file: ReadOnlyBackend, clock: Clock): Promise<MvccStore> {
  const backend: KeyValueBackend = {
    bucket: (name) => readOnlyBucket(file, name),
    createBucket: () => {},
    commitNow: () => Promise.resolve(),
    hash: () => file.hash(),
    sizeBytes: file.sizeBytes,
    sizeInUseBytes: file.sizeInUseBytes,
  };
  return MvccStore.open(backend, { clock, logger: SILENT_LOGGER, leaseTable: NO_LEASES });
}

function readOnlyBucket(file: ReadOnlyBackend, name: string): Bucket {
  return {
    put: () => {},
    append: () => {},
    delete: () => {},
    prune: (from, to, judge) => {
      // Nothing is deleted from a read-only file, but the judge must still see every entry.
      file.forEach(name, from, to, (key, value) => {
        judge.keeps(concatBytes([key, value]), 0, key.length, key.length + value.length);
      });
      return { next: undefined, changedBytes: 0 };
    },
    get: (key) => file.get(name, key),
    finder: () => finderOf((key) => file.get(name, key)),
    forEachInPlace: (from, visit) => file.forEachInPlace(name, from, visit),
    forEach: (from, to, visit) => file.forEach(name, from, to, visit),
  };
}

/** The hash does not depend on which leases exist. */
const NO_LEASES: LeaseAttacher = {
  attach: () => {},
  leaseOf: () => NO_LEASE,
};
