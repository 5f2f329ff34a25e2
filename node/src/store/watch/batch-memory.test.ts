import { expect, test } from 'vitest';
import { SILENT_LOGGER } from '../../foundation/base/logger.ts';
import { FakeClock } from '../../foundation/base/testing/fake-clock.ts';
import { utf8FromText } from '../../foundation/base/text.ts';
import { MvccStore } from '../storage/mvcc/index.ts';
import { MemoryBackend } from '../storage/mvcc/testing/memory-backend.ts';
import { WatchHub } from './hub.ts';
import { RecordingSink } from './testing/recording-sink.ts';
import { END_OF_KEYS } from './watcher.ts';

const KEYS = 6000;
const VALUE = new Uint8Array(2000);
const PLAIN = {
  prevKv: false,
  noPut: false,
  noDelete: false,
  progressNotify: false,
  fragment: false,
};

test.each([
  [false, 'compacted 3'],
  [true, `${KEYS} events`],
])(
  'a large revision with enough memory (%s) gives a watcher of all keys: %s',
  async (fits, all) => {
    const options = { clock: new FakeClock(), logger: SILENT_LOGGER };
    const store = await MvccStore.open(new MemoryBackend(), options);
    const hub = new WatchHub(store, { ...options, fitsInMemory: () => fits });
    const watch = (key: string, end: string | undefined): RecordingSink => {
      const sink = new RecordingSink();
      hub.openStream(sink).watch({ ...PLAIN, key, end, startRevision: 2 });
      return sink;
    };
    const watchBoth = () => [watch('', END_OF_KEYS), watch('10000', undefined)];
    const synced = watchBoth();
    const txn = store.beginWrite();
    for (let i = 0; i < KEYS; i++) {
      txn.put(utf8FromText(String(10_000 + i)), VALUE, 0n);
      if (i % 200 === 0) txn.pause();
    }
    txn.end();
    const late = watchBoth();
    while (hub.slowWatcherCount > 0) await options.clock.yieldNow();
    const summary = ({ messages }: RecordingSink): string[] =>
      messages.map((one) =>
        one.kind === 'events' ? `${one.events.length} events` : `${one.kind} ${one.revision}`,
      );
    expect(synced.map(summary)).toEqual([[all], ['1 events']]);
    expect(late.map(summary)).toEqual([[all], ['1 events']]);
  },
);
