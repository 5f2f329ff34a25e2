import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { GrpcStatus } from '../../base/errors.ts';
import { Event, EventType, KeyValue } from '../../wire/gen/kv.ts';
import {
  KVService,
  LeaseService,
  ResponseHeader,
  WatchResponse,
  type TxnRequest,
} from '../../wire/gen/rpc.ts';
import { Client } from '../client.ts';
import { Election } from './election.ts';
import { Mutex } from './lock.ts';
import type { CallOptions } from '../options.ts';
import { WaitQueues } from './wait-queues.ts';
import type { Session } from './session.ts';
import { FakeServer, Failure } from '../testing/fake-server.ts';
import { FakeStore } from '../testing/fake-store.ts';

let server: FakeServer;
let client: Client;
let store: FakeStore;
let session: Session;
/** Scripted outcomes of the next transactions. Later ones are executed normally. */
let fates: ((request: TxnRequest) => void)[];

beforeEach(async () => {
  server = await FakeServer.start();
  client = new Client({ endpoints: [server.endpoint] });
  store = new FakeStore();
  fates = [];
  server.on(LeaseService.leaseGrant, ({ request }) => ({ id: request.id, ttl: 60 }));
  server.on(KVService.range, ({ request }) => store.range(request));
  server.on(KVService.txn, ({ request }) => {
    fates.shift()?.(request);
    return store.txn(request);
  });
  session = await client.session();
});
afterEach(() => {
  client.close();
  server.stop();
});

const timedOut = () => new Failure(GrpcStatus.Unavailable, 'etcdserver: request timed out');
const executedOnly = (request: TxnRequest): void => {
  store.txn(request);
  throw timedOut();
};
const neverExecuted = (): void => {
  throw timedOut();
};
const ownKey = () => `q/${session.lease.id.toString(16)}`;

describe.each<[string, (options?: CallOptions) => Promise<unknown>]>([
  ['lock', (options) => new Mutex(session, 'q').lock(options)],
  ['tryLock', (options) => new Mutex(session, 'q').tryLock(options)],
  ['campaign', (options) => new Election(session, 'q').campaign('me', options)],
])('%s', (_name, take) => {
  test('whose response is lost leaves nothing in the queue, even if later calls also fail', async () => {
    fates = [executedOnly, neverExecuted, executedOnly, neverExecuted];
    await expect(take()).rejects.toThrow('request timed out');
    expect(store.keys).toEqual([ownKey()]);
    await expect.poll(() => [fates.length, store.keys]).toEqual([0, []]);
  });

  test('that is aborted while the server executes it leaves nothing in the queue', async () => {
    const reason = new Error('too long');
    const abort = new AbortController();
    fates = [() => abort.abort(reason)];
    await expect(take({ signal: abort.signal })).rejects.toBe(reason);
    await expect.poll(() => [store.revision, store.keys]).toEqual([3, []]);
  });

  test('neither shares nor releases what the session already holds', async () => {
    await take();
    expect(await take({ timeoutMs: 20 }).catch(() => undefined)).toBeUndefined();
    await client.get('what was sent before this is through');
    expect(store.keys).toEqual([ownKey()]);
  });

  test('can be retried immediately, and keeps its key', async () => {
    fates = [executedOnly];
    await expect(take()).rejects.toThrow('request timed out');
    expect(await take()).toMatchObject({ key: ownKey(), revision: store.revision });
    await client.get('what was sent before this is through');
    expect(store.keys).toEqual([ownKey()]);
  });
});

describe.each<
  [string, (options?: CallOptions) => Promise<(options?: CallOptions) => Promise<void>>]
>([
  ['a lock', async (options) => (await new Mutex(session, 'q').lock(options)).release],
  [
    'leadership',
    async (options) => (await new Election(session, 'q').campaign('', options)).resign,
  ],
])('%s', (_name, take) => {
  test('is released although attempts fail and the caller stops waiting', async () => {
    const release = await take();
    fates = [neverExecuted, neverExecuted, neverExecuted];
    await expect(release({ timeoutMs: 10 })).rejects.toThrow('deadline exceeded');
    await expect.poll(() => store.keys).toEqual([]);
  });

  test('that is released twice stays with the next task', async () => {
    const release = await take();
    await Promise.all([take(), release()]);
    await release();
    await expect(take({ timeoutMs: 20 })).rejects.toThrow('deadline exceeded');
    expect(store.keys).toEqual([ownKey()]);
  });

  test('is awaited only until the timeout', async () => {
    store.put('q/other');
    await expect(take({ timeoutMs: 200 })).rejects.toMatchObject({
      status: GrpcStatus.DeadlineExceeded,
    });
    await expect.poll(() => store.keys).toEqual(['q/other']);
  });
});

describe('a put that a member holds until it has a leader', () => {
  let kept: TxnRequest;
  const keptBack = (request: TxnRequest): void => {
    kept = request;
    throw timedOut();
  };
  /** The number of transactions received so far. */
  const transactions = () => server.calls.filter((path) => path === KVService.txn.path).length;

  test('leaves nothing in the queue if it is applied after the key was cleared', async () => {
    const queues = new WaitQueues(client, session.lease, [100, 200]);
    fates = [keptBack];
    await expect(queues.acquire('q/', '', {})).rejects.toThrow('request timed out');
    await expect.poll(() => transactions()).toBe(2);
    store.txn(kept);
    expect(store.keys).toEqual([ownKey()]);
    await expect.poll(() => store.keys).toEqual([]);
  });

  test('does not remove an entry that the session has created since', async () => {
    const queues = new WaitQueues(client, session.lease, [50, 100]);
    fates = [keptBack];
    await expect(queues.acquire('q/', '', {})).rejects.toThrow('request timed out');
    await queues.acquire('q/', '', {});
    store.txn(kept);
    const before = transactions();
    await new Promise((resolve) => setTimeout(resolve, 200));
    expect([store.keys, transactions()]).toEqual([[ownKey()], before]);
  });
});

test("a released lock's signal is not aborted until the session ends", async () => {
  const lock = await new Mutex(session, 'q').lock();
  await lock.release();
  expect(lock.signal.aborted).toBe(false);
  session.lease.release();
  expect(lock.signal.aborted).toBe(true);
});

test('tryLock keeps the entry that another call on its session is waiting on', async () => {
  store.put('q/other');
  const abort = new AbortController();
  const waiting = new Mutex(session, 'q').lock({ signal: abort.signal });
  await expect.poll(() => server.watches).toHaveLength(1);
  expect(await new Mutex(session, 'q').tryLock()).toBeUndefined();
  await client.get('what was sent before this is through');
  expect(store.keys).toEqual(['q/other', ownKey()]);
  abort.abort(new Error('enough'));
  await expect(waiting).rejects.toThrow('enough');
  expect(store.keys).toEqual(['q/other']);
});

describe('a compaction', () => {
  const header = () => ResponseHeader.create({ revision: store.revision });
  const compacted = () => {
    const compactRevision = store.revision;
    return [
      WatchResponse.create({ header: header(), created: true }),
      WatchResponse.create({ header: header(), canceled: true, compactRevision }),
    ];
  };
  const deletion = (key: string) => {
    store.delete(key);
    const kv = KeyValue.create({ key: Buffer.from(key), modRevision: store.revision });
    const event = Event.create({ type: EventType.DELETE, kv });
    return [
      WatchResponse.create({ header: header(), created: true }),
      WatchResponse.create({ header: header(), events: [event] }),
    ];
  };
  /** Responds to the next watch requests in order. */
  const serveWatches = (...responses: (() => WatchResponse[])[]): void => {
    server.onWatchRequest = (call, request) => {
      if (request.createRequest !== undefined) responses.shift()?.().forEach(call.send);
    };
  };

  test.each<[string, () => Promise<unknown>]>([
    ['lock', () => new Mutex(session, 'q').lock()],
    ['office', () => new Election(session, 'q').campaign('me')],
  ])('does not end the wait for a %s', async (_name, take) => {
    store.put('q/other');
    serveWatches(compacted, () => deletion('q/other'));
    expect(await take()).toMatchObject({ key: ownKey() });
  });

  test('neither ends the observation of an election nor repeats its leader', async () => {
    store.put('q/one', Buffer.from('one'));
    store.put('q/two', Buffer.from('two'));
    serveWatches(compacted, () => deletion('q/one'));
    const seen: string[] = [];
    for await (const leader of new Election(session, 'q').observe()) {
      seen.push(leader.text());
      if (leader.text() === 'two') break;
    }
    expect(seen).toEqual(['one', 'two']);
  });
});
