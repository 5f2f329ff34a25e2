// Rebuilds the index from the checkpoint or the `key` bucket, in slices.
import { formatId, keyAfter, present } from '../../../foundation/base/index.ts';
import type { Clock, LargeMap, LeaseId, Logger } from '../../../foundation/base/index.ts';
import { Reader } from '../../../foundation/wire/index.ts';
import type { Checkpoint } from '../backend/checkpoint.ts';
import { limitsOf } from './checkpointer.ts';
import { IndexLoader } from './index-loader.ts';
import { decodeHeader, IndexRecord, RecordWriter } from './index-records.ts';
import type { KeyValueBackend, LeaseAttacher } from './key-value-backend.ts';
import { revisionBytes } from './revision.ts';
import { StoreState } from './state.ts';

/** About 3 ms per slice. */
const SLICE_PAIRS = 2000;

export interface RestoreOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Must already be recovered from the same backend. */
  readonly leaseTable?: LeaseAttacher | undefined;
}

/** Loads the store's state from the backend and attaches keys to their leases. */
export async function restoreState(
  backend: KeyValueBackend,
  options: RestoreOptions,
): Promise<StoreState> {
  const loaded = await tryCheckpoint(backend, options);
  const state = loaded?.state ?? new StoreState(backend);
  const { logger } = options;
  const finished = state.finishedCompaction;
  if (finished !== undefined) {
    state.compactRevision = finished;
    logger.info('history is compacted', {
      'restored-compact-revision': finished,
    });
  }
  const leases = loaded?.leases ?? (await restoreIndex(state, options));
  // A compaction, even an interrupted one, may have removed the latest revisions and with them the
  // record of the current revision (etcd-io/etcd#17780).
  state.revision = Math.max(state.revision, state.compactRevision, state.scheduledCompaction ?? 0);
  await attachLeases(leases, options);
  logger.info('loaded the key index', { 'current-rev': state.revision });
  return state;
}

/** Returns undefined if there is no usable checkpoint. */
async function tryCheckpoint(
  backend: KeyValueBackend,
  options: RestoreOptions,
): Promise<{ state: StoreState; leases: LargeMap<string, LeaseId> } | undefined> {
  const { checkpoint } = backend;
  if (checkpoint === undefined || checkpoint.sizeBytes === 0) return undefined;
  const state = new StoreState(backend);
  try {
    const leases = await loadCheckpoint(state, checkpoint, options.clock);
    checkpoint.options.totals.loaded++;
    options.logger.info('loaded the index from the checkpoint', {
      path: checkpoint.options.path,
      revisions: state.index.revisions,
    });
    return { state, leases };
  } catch (error) {
    await checkpoint.discard(error);
    return undefined;
  }
}

/**
 * Returns each key's lease. After an interrupted compaction, the index also lists revisions that
 * the bucket has already lost. They cannot be read, and the resumed compaction drops them.
 */
async function loadCheckpoint(
  state: StoreState,
  checkpoint: Checkpoint,
  clock: Clock,
): Promise<LargeMap<string, LeaseId>> {
  const changes = new RecordWriter(limitsOf(checkpoint).pieceBytes);
  const record = new IndexRecord();
  const finished = state.finishedCompaction ?? -1;
  let loader: IndexLoader | undefined;
  for (const piece of checkpoint.readIndex()) {
    if (loader === undefined) {
      const { finishedCompaction, sortedCount } = decodeHeader(piece);
      changes.sortedCount = sortedCount;
      loader = new IndexLoader(state.index, finished > finishedCompaction ? finished : undefined);
      continue;
    }
    for (const reader = new Reader(piece); reader.position < piece.length; changes.count++) {
      record.read(reader);
      loader.addRecord(piece, record);
      if (record.main > state.revision) state.revision = record.main;
      if (!loader.isFull) continue;
      loader.flush();
      await clock.yieldNow();
    }
  }
  if (loader === undefined) throw new Error('it contains no index');
  loader.flush();
  state.changes = changes;
  return loader.leases;
}

/** Returns each key's lease. */
async function restoreIndex(
  state: StoreState,
  options: RestoreOptions,
): Promise<LargeMap<string, LeaseId>> {
  const loader = new IndexLoader(state.index);
  let from: Uint8Array | undefined = revisionBytes(1, 0);
  while (from !== undefined) {
    let next: Uint8Array | undefined;
    let pairs = 0;
    const take = (bytes: Uint8Array, start: number, valueStart: number, end: number): boolean => {
      state.revision = loader.add(bytes, start, valueStart, end);
      if (++pairs < SLICE_PAIRS && !loader.isFull) return true;
      next = keyAfter(bytes.subarray(start, valueStart));
      return false;
    };
    state.keys.forEachInPlace(from, take);
    from = next;
    if (from === undefined || loader.isFull) loader.flush();
    if (from !== undefined) await options.clock.yieldNow();
  }
  if (loader.strayTombstones > 0)
    options.logger.warn('skipped deletions of keys that were already deleted', {
      count: loader.strayTombstones,
    });
  return loader.leases;
}

/** Empties `leases` as it goes, so that startup needs no more memory than normal operation. */
async function attachLeases(
  leases: LargeMap<string, LeaseId>,
  options: RestoreOptions,
): Promise<void> {
  let attached = 0;
  for (const [key, leaseId] of leases) {
    leases.delete(key);
    const leaseTable = present(
      options.leaseTable,
      'a store whose keys have leases has a lease table',
    );
    try {
      leaseTable.attach(leaseId, key);
    } catch (error) {
      options.logger.error('a stored key has a lease that does not exist', {
        'lease-id': formatId(leaseId).padStart(16, '0'),
        error: String(error),
      });
    }
    if (++attached % SLICE_PAIRS === 0) await options.clock.yieldNow();
  }
}
