// A store with a checkpoint on an in-memory disk, and the means to compare it with a full scan.
import { SILENT_LOGGER, type Clock, type LogFields } from '../../../../foundation/base/index.ts';
import type { MemoryDisk } from '../../../../foundation/base/testing/memory-disk.ts';
import { Backend, CheckpointTotals } from '../../backend/index.ts';
import { MvccStore } from '../store.ts';
import { MemoryLeaseTable } from './memory-lease-table.ts';
import { QUICK_CLOCK } from './quick-clock.ts';

export const DATABASE = '/db';
export const CHECKPOINT = '/checkpoint';

export interface StoreSettings {
  /** Undefined for a program that knows nothing of checkpoints. */
  readonly minDatabaseBytes?: number;
  readonly clock?: Clock;
}

export type OpenStore = Awaited<ReturnType<typeof openStore>>;

export async function openStore(disk: MemoryDisk, settings: StoreSettings = {}) {
  const { minDatabaseBytes, clock = QUICK_CLOCK } = settings;
  const warnings: LogFields[] = [];
  const warn = (message: string, fields?: LogFields) => void warnings.push({ message, ...fields });
  const logger = { ...SILENT_LOGGER, warn };
  const totals = new CheckpointTotals();
  const checkpoint =
    minDatabaseBytes === undefined ? undefined : { path: CHECKPOINT, minDatabaseBytes, totals };
  const backend = await Backend.open({ disk, clock }, DATABASE, {
    logger,
    pageBytes: 1024,
    checkpoint,
  });
  const freeBytes = backend.sizeBytes - backend.sizeInUseBytes;
  const leaseTable = new MemoryLeaseTable();
  const store = await MvccStore.open(backend, {
    clock,
    logger,
    leaseTable,
    compactionBatchLimit: 3,
  });
  const close = async (): Promise<void> => {
    await store.close();
    await backend.close();
  };
  return { backend, store, leaseTable, totals, warnings, freeBytes, close };
}

/** Everything that a start derives from the database, once a resumed compaction has ended. */
export async function describeStore({ store, backend, leaseTable, freeBytes }: OpenStore) {
  await store.compactionEnd;
  const { size, liveKeys, keyBytes, revisions } = store.indexCounts;
  const all = Uint8Array.of(0);
  const history = [];
  for (let revision = Math.max(1, store.compactRevision); revision <= store.revision; revision++)
    history.push(store.range(all, all, { revision }).kvs.map((kv) => kv.modRevision));
  const derived = {
    revision: store.revision,
    compactRevision: store.compactRevision,
    counts: { size, liveKeys, keyBytes, revisions },
    stored: store.sizeOf('', ''),
    leases: [...leaseTable.leases].sort(([a], [b]) => (a < b ? -1 : 1)),
    freeBytes,
    history,
  };
  // The next put of each key shows the version and create revision that the index has for it.
  const txn = store.beginWrite();
  for (const { key } of store.range(all, all).kvs) txn.put(key, all, 0n);
  txn.end();
  return { ...derived, hash: await backend.hash() };
}
