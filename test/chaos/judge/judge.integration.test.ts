// Tests the checkers for real processes: a real member's tape passes, and each kind of injected
// violation is detected.
import { afterAll, beforeAll, expect, test } from 'vitest';
import { utf8FromText } from '../../../node/src/foundation/base/index.ts';
import { compare, op } from '../../../node/src/foundation/client/index.ts';
import {
  KVService,
  LeaseService,
  type LeaseKeepAliveResponse,
  type PutResponse,
  type RangeResponse,
  type TxnResponse,
} from '../../../node/src/foundation/wire/gen/rpc.ts';
import { startCluster } from '../../support/cluster.ts';
import { startCuttingProxy } from '../../support/cutting-proxy.ts';
import { eventually, sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { RecordedClient, type RecordedClientOptions } from '../record/recorded-client.ts';
import { Tape, type TapeEvent, type TapeRecord } from '../record/tape.ts';
import { endsOf } from './ends.ts';
import { play, type MemberEnd } from './play.ts';

let tape: Tape;
let ends: MemberEnd[];

beforeAll(async () => {
  const cluster = await startCluster({ startTimeoutMs: 60_000 });
  tape = new Tape();
  tape.started('m1');
  const options = { endpoints: cluster.endpoints, tape, hostOf: () => 'm1', timeoutMs: 60_000 };
  const client = new RecordedClient({ ...options, name: 'client' });
  try {
    let revision = 0;
    const listener = {
      events: (response: { revision: number }) => void (revision = response.revision),
    };
    client.watches.watch('k', { prefix: true, startRevision: 1 }, listener);
    for (const value of ['1', '2', '3']) {
      await client.put('k', value);
      await client.get('k');
      await client.range('k', { serializable: true });
    }
    const lease = await client.leases.hold(2);
    await client.put('kl', 'leased', { lease: lease.id });
    await sleep(800); // it is kept alive once
    lease.release();
    await client
      .txn()
      .if(compare.value('k', '=', '3'))
      .thenDo(op.put('k', '4'))
      .commit();
    await client.delete('k');
    await grantTwice(client, options);
    tape.faultsEnded();
    await eventually('the end of the lease', async () => (await client.leases.list()).length === 0);
    const last = await client.put('k', 'last');
    await eventually('all events', () => revision >= last.revision);
    tape.freeze();
    ends = await endsOf(cluster);
  } finally {
    client.close();
    await cluster.stop();
  }
});
afterAll(() => expect(checksOf(copied())).toEqual([])); // no test has changed the original

/**
 * Loses the response to a grant and revokes the lease before the client requests the same lease
 * again.
 */
async function grantTwice(
  client: RecordedClient,
  options: Omit<RecordedClientOptions, 'name'>,
): Promise<void> {
  const proxy = await startCuttingProxy(Number(new URL(options.endpoints[0]!).port));
  const endpoints = [`http://127.0.0.1:${proxy.port}`];
  const cutOff = new RecordedClient({ ...options, endpoints, name: 'cut off' });
  try {
    await cutOff.get('k');
    const before = await client.leases.list();
    void proxy.stallAfter('down', 1);
    const granted = cutOff.leases.grant(2);
    const lease = await eventually('the first grant', async () =>
      (await client.leases.list()).find((id) => !before.includes(id)),
    );
    await client.leases.revoke(lease);
    proxy.reset();
    proxy.cutAfter('down', 1);
    await cutOff.get('k'); // the connection is cut before the response
    expect((await granted).id).toBe(lease);
  } finally {
    cutOff.close();
    await proxy.close();
  }
}

/** Returns a copy of the tape that can be modified. */
function copied(): TapeEvent[] {
  return structuredClone(tape.events);
}

function checksOf(events: readonly TapeEvent[], members = ends): string[] {
  const copy = new Tape();
  copy.events.push(...events);
  return play(copy, members).violations.map(({ check }) => check);
}

/** The completed requests of one kind. */
function responds(events: readonly TapeEvent[], path: string): TapeRecord[] {
  return events.flatMap((event) =>
    event.kind === 'returned' && event.record.path === path ? [event.record] : [],
  );
}

test('the history of a real member passes', () => {
  expect(checksOf(copied())).toEqual([]);
  expect(responds(tape.events, LeaseService.leaseKeepAlive.path).length).toBeGreaterThan(0);
});

test.each<[string, string, (events: TapeEvent[]) => void]>([
  [
    'an acknowledged write that is in no log',
    'log',
    (events) => {
      const [put] = responds(events, KVService.put.path);
      Object.assign(put!.request as object, { value: utf8FromText('lost') });
    },
  ],
  [
    'a read of what was never written',
    'answer',
    (events) => {
      const [read] = responds(events, KVService.range.path);
      Object.assign((read!.response as RangeResponse).kvs[0]!, { value: utf8FromText('x') });
    },
  ],
  [
    'a stale read',
    'realTime',
    (events) => {
      const [first, , second] = responds(events, KVService.range.path);
      Object.assign(second!, { response: first!.response });
    },
  ],
  [
    'a stale read with a current revision',
    'answer',
    (events) => {
      const [first, , second] = responds(events, KVService.range.path);
      const { kvs } = first!.response as RangeResponse;
      Object.assign(second!.response as RangeResponse, { kvs });
    },
  ],
  [
    'a serializable read that goes back on one member',
    'realTime',
    (events) => {
      const [, first, , second] = responds(events, KVService.range.path);
      Object.assign(second!, { response: first!.response });
    },
  ],
  [
    'a wrong revision of a write',
    'log',
    (events) => {
      const [put] = responds(events, KVService.put.path);
      (put!.response as PutResponse).header!.revision++;
    },
  ],
  [
    'a transaction that took the other branch',
    'answer',
    (events) => {
      const [txn] = responds(events, KVService.txn.path);
      (txn!.response as TxnResponse).succeeded = false;
    },
  ],
  [
    'a rejected write that took effect',
    'log',
    (events) => {
      const [put] = responds(events, KVService.put.path);
      Object.assign(put!, { outcome: 'refused', response: undefined });
    },
  ],
  [
    'a watch that skips an event',
    'watch',
    (events) => {
      const index = events.findIndex(
        (event) => event.kind === 'watchResponse' && event.response.events.length > 0,
      );
      events.splice(index, 1);
    },
  ],
  [
    'a watch that receives an event twice',
    'watch',
    (events) => {
      const index = events.findIndex(
        (event) => event.kind === 'watchResponse' && event.response.events.length > 0,
      );
      events.splice(index, 0, events[index]!);
    },
  ],
  [
    'a lease that expires early',
    'lease',
    (events) => {
      const [renewal] = responds(events, LeaseService.leaseKeepAlive.path);
      Object.assign(renewal!.response as LeaseKeepAliveResponse, { ttl: 3_600 });
    },
  ],
])('%s is detected', (_, check, change) => {
  const events = copied();
  change(events);
  expect(checksOf(events)).toContain(check);
});

test('a member with different contents is detected', () => {
  const [end] = ends;
  const other = { ...end!, final: { ...end!.final, keyValues: [] } };
  expect(checksOf(copied(), [other])).toContain('durability');
});

test('a member with a different log is detected', () => {
  const [end] = ends;
  const log = structuredClone([...end!.log]);
  log.at(-1)!.term++;
  expect(checksOf(copied(), [end!, { ...end!, host: 'm2', log }])).toContain('stateMachine');
});
