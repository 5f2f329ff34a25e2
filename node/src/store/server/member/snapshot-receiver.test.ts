import { expect, test, vi } from 'vitest';
import { SILENT_LOGGER, type World } from '../../../foundation/base/index.ts';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { MemoryDisk } from '../../../foundation/base/testing/memory-disk.ts';
import { Backend, SnapshotFiles } from '../../storage/index.ts';
import { SnapshotReceiver } from './snapshot-receiver.ts';

/** A receiver that has failed to store the snapshot at index 40. */
async function afterFailure() {
  const disk = new MemoryDisk();
  const random = { uint32: () => 4, bytes: (length: number) => new Uint8Array(length) };
  const world: World = { clock: new FakeClock(), disk, random };
  await disk.makeDirectory('/snap');
  const backend = await Backend.open(world, '/snap/db', { logger: SILENT_LOGGER });
  const database = async () => (await backend.snapshot()).read(4096);
  const state = { appliedIndex: 0 };
  const files = new SnapshotFiles(disk, '/snap', SILENT_LOGGER);
  const receiver = new SnapshotReceiver({ world, paths: { snapDir: '/snap' }, files, state });
  const chunks = await database();
  vi.spyOn(disk, 'open').mockRejectedValueOnce(new Error('EROFS'));
  await expect(receiver.receive(40, chunks)).rejects.toThrow('EROFS');
  expect(receiver.failure).toMatch(/^EROFS \(\/snap\/0+28\.snap\.db\)/);
  return { receiver, state, database, disk, backend };
}

test('a failure is reported until a snapshot is stored', async () => {
  const { receiver, database } = await afterFailure();
  await receiver.receive(41, await database());
  expect(receiver.failure).toBeUndefined();
});

test('a failure is reported until the member has caught up without a snapshot', async () => {
  const { receiver, state } = await afterFailure();
  state.appliedIndex = 40;
  expect(receiver.failure).toBeUndefined();
});

test('a transfer that breaks off neither is a failure nor ends one', async () => {
  const { receiver } = await afterFailure();
  async function* interrupted(): AsyncGenerator<Uint8Array> {
    yield new Uint8Array(10);
    throw new Error('unexpected EOF');
  }
  await expect(receiver.receive(41, interrupted())).rejects.toThrow('unexpected EOF');
  expect(receiver.failure).toContain('EROFS');
});

test('a snapshot that cannot fit is rejected after its first block, and leaves no file', async () => {
  const { receiver, disk, backend } = await afterFailure();
  backend.createBucket('key');
  for (let i = 0; i < 10; i++)
    backend.bucket('key').put(Uint8Array.of(i), new Uint8Array(1_000_000));
  await backend.commitNow();
  Object.assign(disk, { availableBytes: async () => 5_000_000 });
  let sentBytes = 0;
  async function* counted(): AsyncGenerator<Uint8Array> {
    for await (const chunk of (await backend.snapshot()).read(65_536)) {
      sentBytes += chunk.length;
      yield chunk;
    }
  }
  await expect(receiver.receive(41, counted())).rejects.toThrow(
    /0+29\.snap\.db\); the snapshot has 10 MB, and 5(\.0)? MB are free/,
  );
  expect(sentBytes).toBeLessThan(2_000_000);
  expect(await disk.list('/snap')).toEqual(['db']);
});
