// How often the history is read for many watchers that are behind.
import { expect, test } from 'vitest';
import { SILENT_LOGGER as logger } from '../../foundation/base/logger.ts';
import { FakeClock } from '../../foundation/base/testing/fake-clock.ts';
import { utf8FromText } from '../../foundation/base/text.ts';
import { MvccStore } from '../storage/mvcc/index.ts';
import { MemoryBackend } from '../storage/mvcc/testing/memory-backend.ts';
import { WatchHub } from './hub.ts';
import { RecordingSink } from './testing/recording-sink.ts';

const REVISIONS = 2000;
const OPTIONS = { noPut: false, noDelete: false, progressNotify: false, fragment: false };

/** Each revision writes a key of its own. Each step of the hub waits for `step`. */
async function setUp(maxEvents: number) {
  const clock = new FakeClock();
  const store = await MvccStore.open(new MemoryBackend(), { clock, logger });
  for (let i = 0; i < REVISIONS; i++) {
    const txn = store.beginWrite();
    txn.put(utf8FromText(`k${i}`), new Uint8Array(2000), 0n);
    txn.end();
  }
  const read = { revisions: 0 };
  const eventsBetween = store.eventsBetween.bind(store);
  store.eventsBetween = (lo, hi, limits) => {
    const slice = eventsBetween(lo, hi, limits);
    read.revisions += slice.nextRevision - lo;
    clock.advance(1000);
    return slice;
  };
  let resume = (): void => {};
  clock.yieldNow = () => new Promise((resolve) => (resume = resolve));
  const step = async (): Promise<void> => {
    resume();
    for (let i = 0; i < 10; i++) await Promise.resolve();
  };
  return { hub: new WatchHub(store, { clock, logger, maxEvents }), read, step };
}

test('watchers that come one after another join each other', async () => {
  const { hub, read, step } = await setUp(20);
  const sinks = Array.from({ length: 8 }, () => new RecordingSink());
  for (const sink of sinks) {
    hub.openStream(sink).watch({ ...OPTIONS, key: 'k', end: 'l', startRevision: 1, prevKv: false });
    for (let i = 0; i < 3; i++) await step();
  }
  while (hub.slowWatcherCount > 0) await step();
  expect(hub.sentEvents).toBe(sinks.length * REVISIONS);
  expect(read.revisions).toBeLessThan(3 * REVISIONS);
});

test('a stream that is often full does not read the history for each of its pauses', async () => {
  const { hub, read, step } = await setUp(1000);
  const sink = new RecordingSink(20);
  const stream = hub.openStream(sink);
  for (let i = 0; i < REVISIONS; i += 5)
    stream.watch({ ...OPTIONS, key: `k${i}`, end: undefined, startRevision: 1, prevKv: false });
  for (; hub.slowWatcherCount > 0; sink.drain()) await step();
  expect(hub.sentEvents).toBe(REVISIONS / 5);
  expect(read.revisions).toBeLessThan(5 * REVISIONS);
});
