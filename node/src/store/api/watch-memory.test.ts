// Large revisions and previous values: what is sent, and the memory that is reserved for it.
import { afterEach, describe, expect, test, vi } from 'vitest';
import { utf8FromText } from '../../foundation/base/index.ts';
import { SharedEvent } from '../watch/index.ts';
import { WatchCreateRequest, WatchRequest, WatchResponse } from '../../foundation/wire/gen/rpc.ts';
import { FakeCall, callBidi, settle } from './testing/fake-call.ts';
import { FakeMember } from './testing/fake-member.ts';
import { WatchFeed } from './watch-feed.ts';
import { watchService } from './watch.ts';

const MB = 1_000_000;
const keyOf = (index: number): string => `k${10_000 + index}`;

afterEach(() => vi.restoreAllMocks());

/** A member on which 20 MB fit. `fill` and `remove` return their revision. */
async function setUp(limitBytes = 20 * MB) {
  const member = await FakeMember.start((heap, buffers) => heap + buffers <= limitBytes);
  const { store, hub, clock } = member;
  const fill = (count: number, valueBytes: number): number => {
    const txn = store.beginWrite();
    for (let i = 0; i < count; i++) txn.put(utf8FromText(keyOf(i)), new Uint8Array(valueBytes), 0n);
    txn.end();
    return store.revision;
  };
  const remove = (from: number, to: number, inSteps = false): number => {
    const txn = store.beginWrite();
    for (let i = from; i < to; i++) {
      txn.deleteKey(keyOf(i));
      if (inSteps && i % 200 === 4) txn.pause();
    }
    txn.end();
    return store.revision;
  };
  const open = async (watchers: Partial<WatchCreateRequest>[], more = {}, capacity = Infinity) => {
    const service = watchService(member.api, member.streaming);
    const call = Object.assign(new FakeCall(), more);
    const stream = callBidi<WatchRequest, WatchResponse>(service, 'Watch', { call, capacity });
    const range = { key: utf8FromText('k'), rangeEnd: utf8FromText('l'), prevKv: true };
    for (const options of watchers) {
      const createRequest = WatchCreateRequest.create({ ...range, ...options });
      stream.requests.send(WatchRequest.create({ createRequest }));
    }
    /** Reads until every watcher has caught up, and returns the responses after the creations. */
    const read = async (): Promise<WatchResponse[]> => {
      do {
        stream.responses.read();
        await clock.yieldNow();
        await settle();
      } while (hub.slowWatcherCount > 0 || stream.requests.unread > 0);
      return stream.responses.received.filter(({ created }) => !created);
    };
    await settle();
    return read;
  };
  return { store, hub, fill, remove, open };
}

const summaryOf = (responses: WatchResponse[]): string[] =>
  responses.map(({ canceled, compactRevision, events }) =>
    canceled ? `compacted ${compactRevision}` : `${events.length} events`,
  );

test('separate revisions are delivered in as many responses as it takes', async () => {
  const { hub, fill, remove, open } = await setUp();
  const startRevision = fill(40, MB) + 1;
  for (let i = 0; i < 40; i++) remove(i, i + 1);
  const responses = await (await open([{ startRevision }]))();
  const events = responses.flatMap((response) => response.events);
  expect(events.map(({ kv, prevKv }) => [kv!.modRevision, prevKv!.value.length])).toEqual(
    Array.from({ length: 40 }, (_, i) => [startRevision + i, MB]),
  );
  expect(Math.max(...responses.map((one) => WatchResponse.sizeOf(one)))).toBeLessThan(3 * MB);
  expect(hub.heldBytes).toBe(hub.budget.used);
});

test('a revision of large values is read in slices, and delivered whole', async () => {
  const { store, fill, open } = await setUp(Infinity);
  const startRevision = fill(20, MB);
  expect(store.eventsBetween(startRevision, startRevision + 1).events).toHaveLength(6);
  expect(summaryOf(await (await open([{ startRevision }]))())).toEqual(['20 events']);
});

test('a feed that is not read holds one large event, and later reads the others', async () => {
  const { hub, fill } = await setUp();
  const feed = new WatchFeed(hub, { key: keyOf(0) }, hub.revision);
  const revisions = Array.from({ length: 5 }, () => fill(1, 2 * MB));
  expect(hub.sentEvents).toBe(1);
  for (const revision of revisions) expect(await feed.next()).toMatchObject([{ revision }]);
  feed.close();
});

describe.each([
  ['at once', 30, MB, false],
  ['in steps', 6000, 5000, true],
])('a deletion that is applied %s', (_name, count, valueBytes, inSteps) => {
  test('cancels only the watchers whose response does not fit', async () => {
    const { fill, remove, open } = await setUp();
    const startRevision = fill(count, valueBytes) + 1;
    const half = { rangeEnd: utf8FromText(keyOf(count / 2)) };
    const openAll = () =>
      Promise.all([
        open([{ startRevision }]),
        open([{ startRevision, prevKv: false }]),
        open([{ startRevision, ...half }]),
        open([{ startRevision, ...half }], { isJson: true }),
      ]);
    const live = await openAll();
    remove(0, 1);
    const canceled = `compacted ${remove(1, count, inSteps) + 1}`;
    for (const reads of [live, await openAll()]) {
      const [all, plain, part, json] = await Promise.all(reads.map((read) => read()));
      expect(summaryOf(all!)).toEqual(['1 events', canceled]);
      expect(plain!.flatMap(({ events }) => events)).toHaveLength(count);
      expect(summaryOf(part!)).toEqual(['1 events', `${count / 2 - 1} events`]);
      expect(summaryOf(json!)).toEqual(['1 events', canceled]);
    }
  });

  test('is not encoded until its memory is reserved', async () => {
    const { fill, remove, open } = await setUp(Infinity);
    fill(count, valueBytes);
    const granted = Promise.withResolvers<void>();
    let isFree = false;
    const reserve = vi.fn((_bytes: number) => (isFree ? undefined : granted.promise));
    const backpressure = { reserve, tryReserve: () => isFree, release: () => {} };
    const read = await open([{}], { backpressure });
    const write = vi.spyOn(SharedEvent.prototype, 'write');
    remove(0, count, inSteps);
    expect(write).not.toHaveBeenCalled();
    isFree = true;
    granted.resolve();
    const responses = await read();
    expect(summaryOf(responses)).toEqual([`${count} events`]);
    expect(reserve.mock.calls[0]![0] / WatchResponse.sizeOf(responses[0]!)).toBeCloseTo(1);
  });

  test('has small fragments, with nothing between them on a stream of two watchers', async () => {
    const { fill, remove, open } = await setUp(Infinity);
    const watcher = { startRevision: fill(count, valueBytes) + 1, fragment: true };
    const live = await open([watcher, watcher], {}, 3);
    remove(0, count, inSteps);
    const liveResponses = await live();
    for (const responses of [liveResponses, await (await open([watcher, watcher], {}, 3))()]) {
      for (const [at, response] of responses.entries()) {
        expect(WatchResponse.sizeOf(response)).toBeLessThanOrEqual(1.5 * 1024 * 1024);
        if (response.fragment) expect(responses[at + 1]?.watchId).toBe(response.watchId);
      }
      expect(responses.filter(({ fragment }) => !fragment)).toHaveLength(2);
      expect(responses.flatMap(({ events }) => events)).toHaveLength(2 * count);
    }
  });
});
