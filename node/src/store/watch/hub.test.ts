import { describe, expect, test } from 'vitest';
import { latin1FromBytes } from '../../foundation/base/bytes.ts';
import { SILENT_LOGGER } from '../../foundation/base/logger.ts';
import { FakeClock } from '../../foundation/base/testing/fake-clock.ts';
import { WatchHub, type WatchHubOptions } from './hub.ts';
import type { WatchStream } from './stream.ts';
import { MemoryStore } from './testing/memory-store.ts';
import { RecordingSink, received } from './testing/recording-sink.ts';
import { END_OF_KEYS, type WatchOptions } from './watcher.ts';

const settle = async () => {
  for (let i = 0; i < 50; i++) await Promise.resolve();
};

function setUp(more: Partial<WatchHubOptions> = {}) {
  const store = new MemoryStore();
  const hub = new WatchHub(store, { clock: new FakeClock(), logger: SILENT_LOGGER, ...more });
  return { store, hub };
}

const options = (key: string, more: Partial<WatchOptions> = {}): WatchOptions => ({
  key,
  end: undefined,
  startRevision: 0,
  prevKv: false,
  noPut: false,
  noDelete: false,
  progressNotify: false,
  fragment: false,
  ...more,
});
const prefix = (key: string, more: Partial<WatchOptions> = {}) =>
  options(key, { end: `${key}\xff`, ...more });

/**
 * One line per message: `id:PUT key@revision …`, `id:progress revision` or `id:compacted revision`.
 */
function lines(sink: RecordingSink): string[] {
  return sink.messages.map((message) => {
    if (message.kind !== 'events') return `${message.id}:${message.kind} ${message.revision}`;
    const events = message.events.map(
      (event) =>
        `${event.isDelete ? 'DELETE' : 'PUT'} ${latin1FromBytes(event.kv.key)}@${event.revision}`,
    );
    return `${message.id}:${events.join(' ')}`;
  });
}

describe('synced watchers', () => {
  test('receive events in their range immediately, with one message per transaction', () => {
    const { store, hub } = setUp();
    const sink = new RecordingSink();
    const stream = hub.openStream(sink);
    stream.watch(options('a'));
    stream.watch(prefix('b'));
    stream.watch(options('b', { end: END_OF_KEYS }));
    store.put('a');
    store.put('b1');
    store.write([
      { key: 'a', value: undefined },
      { key: 'b2', value: 'x' },
      { key: 'c', value: 'x' },
    ]);
    expect(lines(sink).sort()).toEqual([
      '0:DELETE a@4',
      '0:PUT a@2',
      '1:PUT b1@3',
      '1:PUT b2@4',
      '2:PUT b1@3',
      '2:PUT b2@4 PUT c@4',
    ]);
  });

  test('filters omit puts or deletes', () => {
    const { store, hub } = setUp();
    const sink = new RecordingSink();
    const stream = hub.openStream(sink);
    stream.watch(options('a', { noPut: true }));
    stream.watch(options('a', { noDelete: true }));
    store.put('a');
    store.delete('a');
    expect(lines(sink)).toEqual(['1:PUT a@2', '0:DELETE a@3']);
  });

  test('prevKv returns the previous value, and nothing for a new key', () => {
    const { store, hub } = setUp();
    const sink = new RecordingSink();
    hub.openStream(sink).watch(options('a', { prevKv: true }));
    store.put('a', '1');
    store.put('a', '2');
    store.delete('a');
    store.put('a', '3');
    const previous = sink.messages.map((message) =>
      message.kind === 'events' ? received(message.events[0]!, true).prevKv?.value : undefined,
    );
    expect(previous.map((value) => value && latin1FromBytes(value))).toEqual([
      undefined,
      '1',
      '2',
      undefined,
    ]);
  });

  test('share one encoding of an event, which decodes to the event', () => {
    const { store, hub } = setUp();
    const sinks = [new RecordingSink(), new RecordingSink()];
    for (const sink of sinks) hub.openStream(sink).watch(prefix('a'));
    store.put('a', '1');
    store.put('a', '2');
    const [first, second] = sinks.map((sink) => {
      const message = sink.messages[1]!;
      return message.kind === 'events' ? message.events[0]! : expect.unreachable();
    });
    expect(first!.encoded(false)).toBe(second!.encoded(false));
    expect(first!.encoded(true)).toBe(second!.encoded(true));
    expect(received(first!)).toMatchObject({ kv: { modRevision: 3 }, prevKv: undefined });
    expect(received(second!, true)).toMatchObject({
      kv: { modRevision: 3 },
      prevKv: { modRevision: 2 },
    });
  });

  test('a future start revision waits for it', () => {
    const { store, hub } = setUp();
    const sink = new RecordingSink();
    hub.openStream(sink).watch(options('a', { startRevision: 4 }));
    for (let i = 0; i < 4; i++) store.put('a');
    expect(lines(sink)).toEqual(['0:PUT a@4', '0:PUT a@5']);
  });
});

describe('ids', () => {
  test('chosen by the hub skip those that the client chose', () => {
    const stream = setUp().hub.openStream(new RecordingSink());
    expect(stream.watch(options('a'), 1n).id).toBe(1n);
    expect(stream.watch(options('a')).id).toBe(0n);
    expect(stream.watch(options('a')).id).toBe(2n);
    expect(() => stream.watch(options('a'), 2n)).toThrow(
      'mvcc: duplicate watch ID provided on the WatchStream',
    );
    expect(stream.cancel(1n)).toBe(true);
    expect(stream.cancel(1n)).toBe(false);
    expect(stream.watch(options('a'), 1n).id).toBe(1n);
  });

  test.each([
    ['b', 'a'],
    ['a', 'a'],
    ['a', ''],
  ])('an empty range [%s, %s) is rejected', (key, end) => {
    const stream = setUp().hub.openStream(new RecordingSink());
    expect(() => stream.watch(options(key, { end }))).toThrow('mvcc: watcher range is empty');
  });
});

test('watcher memory is limited per stream and in total, and canceling watchers frees it', () => {
  const { hub } = setUp({ maxStreamHeldBytes: 2000, maxHeldBytes: 3000 });
  const [first, second] = [0, 1].map(() => hub.openStream(new RecordingSink()));
  const fill = (stream: WatchStream | undefined): number => {
    let count = 0;
    try {
      for (;;) {
        stream?.watch(options('a'));
        count++;
      }
    } catch (error) {
      expect(String(error)).toContain('etcdserver: too many requests');
    }
    return count;
  };
  expect([fill(first), fill(second)]).toEqual([3, 1]);
  expect(() => second?.watch(options('k'.repeat(2000)))).toThrow('too many requests');
  first?.close();
  expect(fill(second)).toBe(2);
});

describe('a start in the past', () => {
  test('reads the history in batches of whole revisions and continues with new events', async () => {
    const { store, hub } = setUp({ maxEvents: 2 });
    store.put('a');
    store.write([
      { key: 'a', value: '1' },
      { key: 'ab', value: '1' },
      { key: 'x', value: '1' },
    ]);
    store.put('ab');
    store.delete('a');
    const sink = new RecordingSink();
    hub.openStream(sink).watch(prefix('a', { startRevision: 2 }));
    expect(sink.messages).toEqual([]);
    await settle();
    store.put('a');
    expect(lines(sink)).toEqual([
      '0:PUT a@2 PUT a@3 PUT ab@3',
      '0:PUT ab@4 DELETE a@5',
      '0:PUT a@6',
    ]);
  });

  test('is shared: a thousand watchers from one revision read the history once', async () => {
    const { store, hub } = setUp();
    for (let i = 0; i < 500; i++) store.put(`a${i}`);
    const sinks = Array.from({ length: 1000 }, () => new RecordingSink());
    for (const sink of sinks) hub.openStream(sink).watch(prefix('a', { startRevision: 2 }));
    await settle();
    expect(store.reads).toBe(1);
    for (const sink of sinks) {
      expect(sink.messages.length).toBe(1);
      const message = sink.messages[0]!;
      expect(message.kind === 'events' && message.events.length).toBe(500);
    }
  });

  test('works at the compacted revision; an earlier start cancels the watcher with that revision', async () => {
    const { store, hub } = setUp();
    for (let i = 0; i < 5; i++) store.put('a');
    store.compact(4);
    const sink = new RecordingSink();
    const stream = hub.openStream(sink);
    stream.watch(options('a', { startRevision: 3 }));
    stream.watch(options('a', { startRevision: 4 }));
    await settle();
    expect(lines(sink)).toEqual(['0:compacted 4', '1:PUT a@4 PUT a@5 PUT a@6']);
    expect(stream.watchers.has(0n)).toBe(false);
    expect(() => stream.watch(options('a'), 1n)).toThrow('duplicate watch ID');
    expect([stream.cancel(0n), stream.cancel(0n)]).toEqual([true, false]);
  });
});

describe('slow receivers', () => {
  test('buffer nothing, and catch up once they drain', async () => {
    const { store, hub } = setUp();
    const sink = new RecordingSink(1);
    hub.openStream(sink).watch(options('a'));
    store.put('a');
    for (let i = 0; i < 3; i++) store.put('a');
    expect(lines(sink)).toEqual(['0:PUT a@2']);
    expect([hub.slowWatcherCount, hub.pendingEvents]).toEqual([1, 1]);
    sink.drain();
    await settle();
    expect(hub.pendingEvents).toBe(3);
    expect(lines(sink)).toEqual(['0:PUT a@2', '0:PUT a@3 PUT a@4 PUT a@5']);
    sink.drain();
    await settle();
    expect([hub.slowWatcherCount, hub.pendingEvents]).toEqual([0, 0]);
  });

  test('never skip compacted events: the watcher is canceled once they drain (etcd issue 17529)', async () => {
    const { store, hub } = setUp();
    const sink = new RecordingSink(1);
    hub.openStream(sink).watch(options('a'));
    for (let i = 0; i < 4; i++) store.put('a');
    store.compact(4);
    store.put('a');
    await settle();
    expect(lines(sink)).toEqual(['0:PUT a@2']);
    sink.drain();
    await settle();
    expect(lines(sink)).toEqual(['0:PUT a@2', '0:compacted 4']);
  });

  test('no watcher of a stream starves behind the others', async () => {
    const { store, hub } = setUp();
    const sink = new RecordingSink(3);
    const stream = hub.openStream(sink);
    const count = 20;
    for (let i = 0; i < count; i++) stream.watch(prefix('a'));
    const last = new Map<bigint, number>();
    for (let round = 0; round < 60; round++) {
      store.put('a');
      sink.drain();
      await settle();
    }
    for (const message of sink.messages) last.set(message.id, message.revision);
    expect(last.size).toBe(count);
    for (const revision of last.values()) expect(revision).toBeGreaterThan(40);
  });
});

test('a parked watcher receives its events before later ones, even if new events keep arriving', async () => {
  let goOn = (): void => {};
  const clock = new FakeClock();
  clock.yieldNow = () => new Promise((resolve) => (goOn = resolve));
  const { store, hub } = setUp({ clock });
  const sink = new RecordingSink(1);
  const stream = hub.openStream(sink);
  stream.watch(options('busy'));
  stream.watch(options('rare'));
  store.put('busy');
  store.put('rare');
  sink.drain();
  await settle();
  store.put('busy');
  goOn();
  await settle();
  expect(lines(sink)).toEqual(['0:PUT busy@2', '1:PUT rare@3']);
});

describe('progress', () => {
  test('of all watchers is sent once with ID −1, only when all are synced (etcd issue 15220)', async () => {
    const { store, hub } = setUp();
    const sink = new RecordingSink();
    const stream = hub.openStream(sink);
    stream.requestProgress();
    store.put('a');
    stream.watch(options('a'));
    stream.watch(options('a', { startRevision: 2 }));
    stream.requestProgress();
    expect(sink.messages).toEqual([]);
    await settle();
    stream.requestProgress();
    expect(lines(sink)).toEqual(['1:PUT a@2', '-1:progress 2']);
  });

  test('is not sent for a watcher that starts in the future (etcd issue 15271)', () => {
    const { store, hub } = setUp();
    const sink = new RecordingSink();
    const stream = hub.openStream(sink);
    const watcher = stream.watch(options('a', { startRevision: 3 }));
    store.put('b');
    stream.requestProgress();
    stream.reportProgress(watcher);
    expect(sink.messages).toEqual([]);
    store.put('b');
    stream.reportProgress(watcher);
    stream.requestProgress();
    expect(lines(sink)).toEqual(['0:progress 3', '-1:progress 3']);
  });

  test('waits behind a slow receiver', () => {
    const { store, hub } = setUp();
    const sink = new RecordingSink(1);
    const stream = hub.openStream(sink);
    stream.watch(options('a'));
    store.put('a');
    store.put('a');
    stream.requestProgress();
    expect(lines(sink)).toEqual(['0:PUT a@2']);
  });
});

describe('a snapshot from the leader', () => {
  test('delivers missed events to synced watchers, without duplicates or unrequested ones (etcd issue 20221)', async () => {
    const { store, hub } = setUp();
    const sink = new RecordingSink();
    const stream = hub.openStream(sink);
    stream.watch(options('a'));
    stream.watch(options('a', { startRevision: 6 }));
    stream.watch(options('a', { startRevision: 100 }));
    store.put('a');
    for (let i = 0; i < 6; i++) store.write([{ key: 'a', value: `${i}` }], false);
    store.onRestored.emit();
    await settle();
    expect(lines(sink)).toEqual([
      '0:PUT a@2',
      '0:PUT a@3 PUT a@4 PUT a@5 PUT a@6 PUT a@7 PUT a@8',
      '1:PUT a@6 PUT a@7 PUT a@8',
    ]);
  });

  test('cancels a watcher whose next revision it lacks, but not one that was up to date', async () => {
    const { store, hub } = setUp();
    const sink = new RecordingSink();
    hub.openStream(sink).watch(options('a'));
    for (let i = 0; i < 5; i++) store.put('other');
    store.write([{ key: 'a', value: '' }], false);
    store.compact(7);
    store.onRestored.emit();
    await settle();
    expect(lines(sink)).toEqual(['0:PUT a@7']);
    for (let i = 0; i < 5; i++) store.write([{ key: 'a', value: '' }], false);
    store.compact(10);
    store.onRestored.emit();
    await settle();
    expect(lines(sink)).toEqual(['0:PUT a@7', '0:compacted 10']);
  });
});

test('ten thousand watchers of other keys and prefixes add almost no cost to an event', () => {
  const cpuMsWith = (idleCount: number): number => {
    const { store, hub } = setUp();
    const idle = new RecordingSink();
    for (let i = 0; i < idleCount; i++) {
      hub.openStream(idle).watch(options(`key/${i}`));
      hub.openStream(idle).watch(prefix(`prefix/${i}/`));
    }
    const sink = new RecordingSink();
    hub.openStream(sink).watch(prefix('busy/'));
    const before = process.cpuUsage();
    for (let i = 0; i < 5000; i++) store.put(`busy/${i}`);
    expect(sink.messages.length).toBe(5000);
    expect(idle.messages.length).toBe(0);
    const { user, system } = process.cpuUsage(before);
    return (user + system) / 1_000;
  };
  cpuMsWith(0);
  // A linear scan would take thousands of times as long.
  expect(cpuMsWith(5000)).toBeLessThan(50 * (cpuMsWith(0) + 1));
});

test('a stream that closes during delivery does not affect other streams', () => {
  const { store, hub } = setUp();
  const sinks = Array.from({ length: 5 }, () => new RecordingSink());
  const streams = sinks.map((sink) => hub.openStream(sink));
  for (const stream of streams) stream.watch(prefix('a'));
  const closing = sinks[2]!;
  closing.sendEvents = () => {
    streams[2]!.close();
    streams[4]!.close();
    streams[0]!.close();
    return true;
  };
  store.put('a');
  store.put('a');
  expect(lines(sinks[1]!)).toEqual(['0:PUT a@2', '0:PUT a@3']);
  expect(lines(sinks[3]!)).toEqual(['0:PUT a@2', '0:PUT a@3']);
  expect(hub.watcherCount).toBe(2);
});
