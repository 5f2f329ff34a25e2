// The hub on the real store: a watcher that reads the history receives the same events as one that
// was synced.
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { hexFromBytes } from '../../foundation/base/bytes.ts';
import { SILENT_LOGGER } from '../../foundation/base/logger.ts';
import { FakeClock } from '../../foundation/base/testing/fake-clock.ts';
import { utf8FromText } from '../../foundation/base/text.ts';
import { MvccStore } from '../storage/mvcc/index.ts';
import { MemoryBackend } from '../storage/mvcc/testing/memory-backend.ts';
import { WatchHub } from './hub.ts';
import { RecordingSink } from './testing/recording-sink.ts';
import { END_OF_KEYS } from './watcher.ts';

const clock = new FakeClock();
const settle = async () => {
  for (let i = 0; i < 300; i++) await Promise.resolve();
};

async function setUp() {
  const backend = new MemoryBackend();
  const store = await MvccStore.open(backend, { clock, logger: SILENT_LOGGER });
  const hub = new WatchHub(store, { clock, logger: SILENT_LOGGER, maxEvents: 4 });
  const watch = (startRevision: number) => {
    const sink = new RecordingSink();
    const stream = hub.openStream(sink);
    const options = { key: '', end: END_OF_KEYS, startRevision, prevKv: true };
    stream.watch({
      ...options,
      noPut: false,
      noDelete: false,
      progressNotify: false,
      fragment: false,
    });
    return sink;
  };
  const write = (changes: readonly (readonly [string, string | undefined])[]) => {
    const txn = store.beginWrite();
    for (const [key, value] of changes) {
      if (value === undefined) txn.deleteRange(utf8FromText(key), undefined);
      else txn.put(utf8FromText(key), utf8FromText(value), 0n);
    }
    txn.end();
  };
  return { store, backend, watch, write };
}

/** Each event's revision and encoded bytes. */
const bytesOf = (sink: RecordingSink, from = 0): string[] =>
  sink.messages.flatMap((message) =>
    message.kind === 'events'
      ? message.events
          .filter((event) => event.revision >= from)
          .map((event) => `${event.revision} ${hexFromBytes(event.encoded(true))}`)
      : [message.kind],
  );

const change = fc.tuple(
  fc.constantFrom('a', 'b', 'c', 'd'),
  fc.option(fc.constantFrom('1', '22'), { nil: undefined }),
);

test('historical and live events have the same bytes, including prevKv', async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.uniqueArray(change, { selector: ([key]) => key, minLength: 1 }), {
        maxLength: 40,
        size: 'max',
      }),
      fc.integer({ min: 1, max: 45 }),
      async (writes, start) => {
        const { store, watch, write } = await setUp();
        const present = watch(0);
        for (const changes of writes) write(changes);
        const past = watch(Math.min(start, store.revision));
        await settle();
        expect(bytesOf(past)).toEqual(bytesOf(present, Math.min(start, store.revision)));
      },
    ),
    { numRuns: 60 },
  );
});

test('a very large revision is delivered in one message, even to a watcher added while it is read', async () => {
  const { watch, write } = await setUp();
  write([['b', '1']]);
  write(Array.from({ length: 12_000 }, (_, i) => [`a${i}`, 'x'] as const));
  write([['b', '2']]);
  const first = watch(1);
  const second = watch(3);
  for (let i = 0; i < 3; i++) await Promise.resolve();
  const late = watch(2);
  await settle();
  const counts = [first, second, late].map((sink) =>
    sink.messages.map((m) => (m.kind === 'events' ? m.events.length : m.kind)),
  );
  expect(counts).toEqual([
    [1, 12_000, 1],
    [12_000, 1],
    [1, 12_000, 1],
  ]);
  expect(bytesOf(late)).toEqual(bytesOf(first));
});

test('a deletion at the compacted revision is delivered (etcd issues 18089, 19179)', async () => {
  const { store, watch, write } = await setUp();
  write([['a', '1']]);
  write([['a', undefined]]);
  write([['b', '1']]);
  const compaction = store.compact(3);
  for (let i = 0; i < 20; i++) {
    clock.advance(100);
    await settle();
  }
  await compaction;
  const sinks = [3, 2].map(watch);
  await settle();
  const told = sinks.map((sink) =>
    sink.messages.map((m) =>
      m.kind === 'events' ? m.events.map((e) => [e.isDelete, e.revision]) : m.kind,
    ),
  );
  expect(told).toEqual([
    [
      [
        [true, 3],
        [false, 4],
      ],
    ],
    ['compacted'],
  ]);
});

test('watchers catch up after the store is restored', async () => {
  const { store, watch, write } = await setUp();
  const other = await setUp();
  write([['a', '1']]);
  other.write([['a', '1']]);
  const synced = watch(0);
  const future = watch(4);
  for (const value of ['2', '3', '4']) other.write([['a', value]]);
  await store.restore(other.backend.copy());
  await settle();
  const revisions = (sink: RecordingSink) =>
    sink.messages.flatMap((m): (number | string)[] =>
      m.kind === 'events' ? m.events.map((e) => e.revision) : [m.kind],
    );
  expect(revisions(synced)).toEqual([3, 4, 5]);
  expect(revisions(future)).toEqual([4, 5]);
  write([['a', '5']]);
  expect(revisions(synced)).toEqual([3, 4, 5, 6]);
});
