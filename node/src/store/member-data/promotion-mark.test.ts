import { expect, test } from 'vitest';
import { utf8FromText, type PromotionMark } from '../../foundation/base/index.ts';
import { MemoryDisk } from '../../foundation/base/testing/memory-disk.ts';
import { writeMarker } from '../storage/index.ts';
import { CHECKPOINT, openStore } from '../storage/mvcc/testing/checkpointed-store.ts';
import {
  discardCheckpointWithoutMarker,
  installationOf,
  keepEpoch,
  setPromotion,
} from './promotion-mark.ts';

const SETTINGS = { minDatabaseBytes: 1 };
const MARK: PromotionMark = {
  id: 'one',
  epoch: 1,
  kind: 'forced',
  cluster: 'west',
  clusterId: '2',
  source: 'east',
  sourceId: '1',
  formerMembers: [],
};

async function withCheckpoint(disk: MemoryDisk) {
  const open = await openStore(disk, SETTINGS);
  const txn = open.store.beginWrite();
  txn.put(utf8FromText('key'), new Uint8Array(100), 0n);
  txn.end();
  await open.backend.commitNow();
  await open.store.compactionEnd;
  return open;
}

async function hashOf(disk: MemoryDisk, settings = {}): Promise<number> {
  const { store, close } = await openStore(disk.clone(), settings);
  await store.compactionEnd;
  return (await store.hashKv(0).finally(close)).hash;
}

test('a member that version 0.10 promoted heals at its next start, and only once', async () => {
  const disk = new MemoryDisk();
  const promoted = await withCheckpoint(disk);
  writeMarker(promoted.backend, 1000);
  const mark = utf8FromText(JSON.stringify(MARK));
  promoted.backend.bucket('meta').put(utf8FromText('binnaclePromotion'), mark);
  await promoted.close();
  await (await withCheckpoint(disk)).close();
  expect(await hashOf(disk, SETTINGS)).not.toBe(await hashOf(disk));

  for (const isDiscarded of [true, false]) {
    const open = await withCheckpoint(disk);
    await discardCheckpointWithoutMarker(open.backend);
    expect(await disk.exists(CHECKPOINT)).toBe(!isDiscarded);
    await open.close();
  }
  expect(await hashOf(disk, SETTINGS)).toBe(await hashOf(disk));
});

test('a promotion by this version keeps the checkpoint', async () => {
  const disk = new MemoryDisk();
  const { backend } = await withCheckpoint(disk);
  setPromotion(backend.bucket('meta'), MARK);
  await discardCheckpointWithoutMarker(backend);
  expect(await disk.exists(CHECKPOINT)).toBe(true);
});

test('the epoch of restored data never falls', async () => {
  const { backend } = await withCheckpoint(new MemoryDisk());
  const reinstalled = { installation: { id: 'west', epoch: 0 }, state: { backend } };
  setPromotion(backend.bucket('meta'), MARK);
  const epochs = [0, 3, 2].map((replaced) => {
    keepEpoch(backend.bucket('meta'), replaced);
    return installationOf(reinstalled)?.epoch;
  });
  expect(epochs).toEqual([1, 3, 3]);
});
