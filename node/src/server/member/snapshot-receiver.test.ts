import { expect, test, vi } from 'vitest';
import { SILENT_LOGGER, type World } from '../../base/index.ts';
import { FakeClock } from '../../base/testing/fake-clock.ts';
import { MemoryDisk } from '../../base/testing/memory-disk.ts';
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
  return { receiver, state, database };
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
