// Runs and stored events against the generated codec, on the real store.
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  base64FromBytes,
  bytesFromLatin1,
  concatBytes,
  latin1FromBytes,
} from '../../foundation/base/bytes.ts';
import { SILENT_LOGGER } from '../../foundation/base/logger.ts';
import { FakeClock } from '../../foundation/base/testing/fake-clock.ts';
import { MvccStore } from '../storage/mvcc/index.ts';
import { MemoryBackend } from '../storage/mvcc/testing/memory-backend.ts';
import { previousOf } from '../storage/mvcc/testing/previous.ts';
import { encode } from '../../foundation/wire/codec.ts';
import { EventType, type Event } from '../../foundation/wire/gen/kv.ts';
import { WatchResponse } from '../../foundation/wire/gen/rpc.ts';
import { pieceAt } from './event-run.ts';
import { WatchHub } from './hub.ts';
import type { SharedEvent } from './shared-event.ts';
import { RecordingSink } from './testing/recording-sink.ts';
import { END_OF_KEYS, type WatchOptions } from './watcher.ts';

const ALL_KEYS: WatchOptions = {
  key: '',
  end: END_OF_KEYS,
  startRevision: 0,
  prevKv: false,
  noPut: false,
  noDelete: false,
  progressNotify: false,
  fragment: false,
};

interface Change {
  readonly key: string;
  /** Undefined deletes the key. */
  readonly valueBytes: number | undefined;
  readonly lease?: bigint;
}

async function setUp() {
  const options = { clock: new FakeClock(), logger: SILENT_LOGGER };
  const leaseTable = { attach: () => {}, leaseOf: () => 0n };
  const store = await MvccStore.open(new MemoryBackend(), { ...options, leaseTable });
  const hub = new WatchHub(store, options);
  const history: Event[] = [];
  store.onChanges.add((_revision, events) => history.push(...events));
  const watch = (more: Partial<WatchOptions>): RecordingSink => {
    const sink = new RecordingSink();
    hub.openStream(sink).watch({ ...ALL_KEYS, ...more });
    return sink;
  };
  const write = (changes: readonly Change[]): void => {
    const txn = store.beginWrite();
    for (const { key, valueBytes, lease = 0n } of changes) {
      if (valueBytes === undefined) txn.deleteKey(key);
      else txn.put(bytesFromLatin1(key), new Uint8Array(valueBytes).fill(history.length), lease);
    }
    txn.end();
  };
  const caughtUp = async (): Promise<void> => {
    while (hub.slowWatcherCount > 0) await options.clock.yieldNow();
  };
  return { store, history, watch, write, caughtUp };
}

const batchesOf = ({ messages }: RecordingSink): (readonly SharedEvent[])[] =>
  messages.flatMap((message) => (message.kind === 'events' ? [message.events] : []));

/** The parts that the API builds its responses from. */
function partsOf(sink: RecordingSink, prevKv: boolean): Uint8Array[] {
  const parts: Uint8Array[] = [];
  for (const events of batchesOf(sink)) {
    for (let at = 0; at < events.length; at += pieceAt(events, at).count)
      parts.push(pieceAt(events, at).encoded(prevKv));
  }
  return parts;
}

function matches({ key, end = '', noPut, noDelete }: WatchOptions, { kv, type }: Event): boolean {
  const name = latin1FromBytes(kv!.key);
  return name >= key && name < end && !(type === EventType.PUT ? noPut : noDelete);
}

// The length of a long key takes two bytes.
const KEYS = Array.from({ length: 40 }, (_, i) => `${10 + i}\xff`.repeat(i % 8 === 0 ? 50 : 1));
const change = fc.record({
  key: fc.constantFrom(...KEYS),
  valueBytes: fc.constantFrom(undefined, undefined, 0, 1, 110, 128, 3000, 17_000),
  lease: fc.constantFrom(0n, 7n, -(2n ** 63n)),
});
const transaction = fc.uniqueArray(change, { selector: ({ key }) => key, size: 'medium' });
const watcher = fc.record({
  key: fc.constantFrom('', '', '2'),
  end: fc.constantFrom(END_OF_KEYS, END_OF_KEYS, '4'),
  prevKv: fc.boolean(),
  noPut: fc.constantFrom(false, false, true),
  noDelete: fc.constantFrom(false, false, true),
});

test('synced and late watchers receive the bytes that the codec writes', async () => {
  const watchers = fc.array(watcher, { minLength: 1, maxLength: 3 });
  await fc.assert(
    fc.property(fc.array(transaction), watchers, async (transactions, wanted) => {
      const { store, history, watch, write, caughtUp } = await setUp();
      const synced = wanted.map((options) => watch(options));
      for (const changes of transactions) write(changes);
      const late = wanted.map((options) => watch({ ...options, startRevision: 1 }));
      await caughtUp();
      for (const [i, options] of wanted.entries()) {
        const events = history
          .filter((event) => matches({ ...ALL_KEYS, ...options }, event))
          .map((event) =>
            options.prevKv ? { ...event, prevKv: previousOf(store, event) } : event,
          );
        const expected = base64FromBytes(encode(WatchResponse, WatchResponse.create({ events })));
        const sizes = events.map(({ kv }) => kv!.key.length + kv!.value.length);
        for (const sink of [synced[i]!, late[i]!]) {
          expect(base64FromBytes(concatBytes(partsOf(sink, options.prevKv)))).toBe(expected);
          expect(batchesOf(sink).flatMap((all) => all.map((e) => e.payloadBytes))).toEqual(sizes);
        }
      }
    }),
    { numRuns: 50 },
  );
});

const puts = KEYS.map((key) => ({ key, valueBytes: 10_000 }));
const deletions = KEYS.map((key) => ({ key, valueBytes: undefined }));

test.each([
  ['short events share one part', { prevKv: false }, 1],
  ['previous values count toward the size of a run', { prevKv: true }, 10],
  ['a fragment can end after any event', { fragment: true }, KEYS.length],
])('%s', async (_name, options: Partial<WatchOptions>, count) => {
  const { watch, write, caughtUp } = await setUp();
  write(puts);
  const synced = watch(options);
  write(deletions);
  const late = watch({ ...options, startRevision: 3 });
  await caughtUp();
  for (const sink of [synced, late])
    expect(partsOf(sink, options.prevKv === true)).toHaveLength(count);
});

test('previous values that no watcher receives are not read', async () => {
  const { store, watch, write } = await setUp();
  write(puts);
  const read: string[] = [];
  const encodedAt = store.encodedAt.bind(store);
  store.encodedAt = (key, revision) => {
    read.push(key);
    return encodedAt(key, revision);
  };
  const all = watch({});
  const one = watch({ key: KEYS[1]!, end: undefined, prevKv: true });
  write(deletions);
  partsOf(all, false);
  partsOf(one, true);
  expect(new Set(read)).toEqual(new Set([KEYS[1]]));
});
