// Transactions, mirrors and lost locks, on Binnacle and on etcd.
import { once } from 'node:events';
import { cpSync, rmSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { z } from 'zod';
import {
  Client,
  ConditionFailedError,
  Election,
  Mutex,
  NotLeaderError,
  UnknownOutcomeError,
  type Transaction,
} from '../../../node/src/foundation/client/index.ts';
import { sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { randomFrom } from '../../../node/src/operations/reconcile/testing/random.ts';
import { BINARY } from '../../support/binary.ts';
import { startCluster, type TestCluster } from '../../support/cluster.ts';
import { startCuttingProxy } from '../../support/cutting-proxy.ts';
import { oracle } from '../../support/paths.ts';

const Amount = z.int();
const add = async (tx: Transaction, key: string, amount: number) =>
  tx.putJson(key, Amount, ((await tx.getJson(key, Amount)) ?? 0) + amount);

describe.each([
  ['Binnacle', BINARY],
  ['etcd', oracle('etcd')],
])('%s', (_, binary) => {
  let cluster: TestCluster;
  let client: Client;
  beforeAll(async () => {
    cluster = await startCluster({ members: 3, place: () => ({ launch: () => ({ binary }) }) });
    client = new Client({ endpoints: cluster.endpoints, timeoutMs: 60_000 }).namespace('app/');
  });
  afterAll(() => (client.close(), cluster.stop()));

  test('a transaction reads one revision and its own writes, and runs again after a conflict or a compaction', async () => {
    const seen: unknown[] = [];
    await client.transaction(async (tx) => {
      await tx.get('a');
      if (seen.length < 2) {
        const { revision } = await client.put('b', `${seen.length}`);
        if (seen.length === 1) await client.compact(revision);
      }
      seen.push(await tx.get('b').catch(() => 'compacted'));
      tx.put('a', '');
      tx.delete('b');
      expect([await tx.get('a'), await tx.get('b')]).toEqual(['', undefined]);
    });
    expect(seen).toEqual([undefined, 'compacted', '1']);
    await expect(client.transaction((tx) => add(tx, 'b', 0.5))).rejects.toThrow('"b" is invalid');
    expect(await client.get('b')).toBeUndefined();
  });

  test('a transaction whose response is lost does not run again', async () => {
    const proxy = await startCuttingProxy(Number(new URL(cluster.member(0).clientUrl).port));
    using cut = new Client({ endpoints: [`127.0.0.1:${proxy.port}`] });
    let runs = 0;
    const outcome = cut.transaction((tx) =>
      add(tx, 'once', ++runs).then(() => proxy.cutAfter('down', 1)),
    );
    await expect(outcome.finally(() => proxy.close())).rejects.toThrow(UnknownOutcomeError);
    expect(runs).toBe(1);
  });

  test('a lost lock or leadership is noticed, fenced, and can be taken again', async () => {
    await using session = await client.session();
    const mutex = new Mutex(session, 'lock');
    const election = new Election(session, 'election');
    const lost = await mutex.lock();
    await expect(mutex.lock({ timeoutMs: 400 })).rejects.toThrow('the same session holds');
    await Promise.all([mutex.lock(), client.delete(lost.key)]);
    await lost.release();
    expect(await mutex.tryLock()).toBeUndefined();
    await client.delete(lost.key);
    expect(await mutex.tryLock()).toBeDefined();

    const first = await election.campaign('a');
    await Promise.all([once(first.ended, 'abort'), client.delete(first.key)]);
    expect([first.ended.reason, first.signal.aborted]).toEqual([new NotLeaderError(), false]);
    const second = await election.campaign('b');
    await client.transaction((tx) => tx.require(second.isHeld()));
    await expect(client.transaction((tx) => tx.require(first.isHeld()))).rejects.toThrow(
      ConditionFailedError,
    );
    await second.resign();
    const third = await election.campaign('c');
    expect([second.ended.aborted, third.ended.aborted]).toEqual([true, false]);
    await session.close();
    expect(third.ended.aborted).toBe(true);
  });

  test('while members are killed, transfers keep their sum, and a mirror equals the store at its revision', async () => {
    await client.put('bank/broken', '{');
    using mirror = await client.mirror('bank/', { schema: Amount });
    const states = new Map<number, Map<string, number>>();
    const replayed = new Map<string, unknown>();
    const counts = { applied: 0, unknown: 0, stale: 0 };
    const random = randomFrom(1);
    const done = new AbortController();
    mirror
      .on('stale', () => counts.stale++)
      .on('change', (changes) => {
        for (const { key, value } of changes) replayed.set(key, value);
        states.set(mirror.revision, new Map(mirror.values));
      });
    const transfers = [1, 2, 3, 4].map(async (worker) => {
      for (; !done.signal.aborted; await sleep(50))
        await client
          .transaction(async (tx) => {
            for (const amount of [worker, -worker])
              await add(tx, `bank/${Math.floor(random() * 5)}`, amount);
            await add(tx, `count/${worker}`, 1);
          })
          .then(
            () => counts.applied++,
            (error) => (counts.unknown += Number(error instanceof UnknownOutcomeError)),
          );
    });
    for (const member of cluster.members) {
      await member.kill();
      const before = counts.applied;
      await expect.poll(() => counts.applied).toBeGreaterThan(before + 10);
      member.start();
      await cluster.untilHealthy();
    }
    done.abort();
    await Promise.all(transfers);
    await mirror.sync();
    const read = async (prefix: string, revision = 0) => {
      const { kvs } = await client.range(prefix, { rangeEnd: `${prefix}9`, revision });
      return new Map(kvs.map((kv) => [kv.keyText(), kv.json<number>()]));
    };
    const sum = (map: Map<string, number>) => [...map.values()].reduce((a, b) => a + b);
    for (const [revision, state] of states)
      expect([state, sum(state)]).toEqual([await read('bank/', revision), 0]);
    expect(replayed).toEqual(await read('bank/'));
    expect(sum(await read('count/')) - counts.applied).toSatisfy(
      (more) => more >= 0 && more <= counts.unknown,
    );
    expect([counts.stale > 0, ...mirror.invalid.keys()]).toEqual([true, 'bank/broken']);
  });

  test('a mirror follows a store that returns to an older revision', async () => {
    const whileStopped = async (work: (directory: string) => void) => {
      await Promise.all(cluster.members.map((member) => member.kill()));
      await expect.poll(() => mirror.isCurrent).toBe(false);
      for (const member of cluster.members) work(member.dataDir);
      for (const member of cluster.members) member.start();
      await mirror.sync();
    };
    await client.put('old/a', 'kept');
    using mirror = await client.mirror('old/');
    await whileStopped((directory) => cpSync(directory, `${directory}.copy`, { recursive: true }));
    await client.transaction((tx) => (tx.delete('old/a'), tx.put('old/b', 'lost')));
    await mirror.sync();
    expect([...mirror.values]).toEqual([['old/b', 'lost']]);
    await whileStopped((directory) => {
      rmSync(directory, { recursive: true });
      cpSync(`${directory}.copy`, directory, { recursive: true });
    });
    expect([...mirror.values]).toEqual([['old/a', 'kept']]);
  });
});
