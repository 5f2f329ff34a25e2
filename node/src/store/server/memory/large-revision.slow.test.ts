// The limit on one revision's events, as docs/reference/memory.md gives it.
import { expect, test } from 'vitest';
import { SILENT_LOGGER, utf8FromText } from '../../../foundation/base/index.ts';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { MvccStore } from '../../storage/index.ts';
import { MemoryBackend } from '../../storage/mvcc/testing/memory-backend.ts';
import { WatchHub } from '../../watch/index.ts';
import { RecordingSink } from '../../watch/testing/recording-sink.ts';
import { MemoryBudget } from './budget.ts';

const LIMIT_BYTES = 512 * 1024 ** 2;
const KEY_BYTES = 4000;
const LIMITS = { heapBytes: 0.75 * LIMIT_BYTES, totalBytes: LIMIT_BYTES };
const OPTIONS = { prevKv: false, noPut: false, noDelete: false, progressNotify: false };
/** The manual's rule for a deletion: 230 MiB, at 500 bytes and three times the length of each key. */
const MAX_KEYS = (230 * 1024 ** 2) / (500 + 3 * KEY_BYTES);

test.for([
  [0.97, 'events'],
  [1.03, 'compacted'],
] as const)(
  'a deletion of %d times the stated limit gives a watcher: %s',
  async ([share, kind]) => {
    const options = { clock: new FakeClock(), logger: SILENT_LOGGER };
    const store = await MvccStore.open(new MemoryBackend(), options);
    const leaseTable = { leaseCount: 0, attachedKeyCount: 0 };
    const budget = new MemoryBudget(LIMITS, { store, leaseTable });
    const filling = store.beginWrite();
    for (let i = 0; i < share * MAX_KEYS; i++)
      filling.put(utf8FromText(`k${i}`.padEnd(KEY_BYTES)), new Uint8Array(0), 0n);
    filling.end();
    const hub = new WatchHub(store, { ...options, fitsInMemory: budget.fits.bind(budget) });
    const sink = new RecordingSink();
    hub
      .openStream(sink)
      .watch({ ...OPTIONS, fragment: false, key: 'k', end: 'l', startRevision: 0 });
    const deletion = store.beginWrite();
    deletion.deleteRange(utf8FromText('k'), utf8FromText('l'));
    deletion.end();
    expect(sink.messages.map((one) => one.kind)).toEqual([kind]);
  },
);
