// Transactions that contend, wait, time out or are refused, on Binnacle and on etcd.
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import {
  Client,
  UnknownOutcomeError,
  type Transaction,
} from '../../../node/src/foundation/client/index.ts';
import { sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { BINARY } from '../../support/binary.ts';
import { startCluster, type TestCluster } from '../../support/cluster.ts';
import { oracle } from '../../support/paths.ts';

const increment = async (tx: Transaction, key: string) =>
  tx.put(key, String(Number((await tx.get(key)) ?? 0) + 1));
const times = <T>(count: number, call: (index: number) => Promise<T>) =>
  Promise.all(Array.from({ length: count }, (_, index) => call(index)));
const never = new Promise<never>(() => {});

describe.each([
  ['Binnacle', BINARY],
  ['etcd', oracle('etcd')],
])('%s', (_, binary) => {
  let cluster: TestCluster;
  let client: Client;
  beforeAll(async () => {
    cluster = await startCluster({ place: () => ({ launch: () => ({ binary }) }) });
    client = new Client({ endpoints: cluster.endpoints, timeoutMs: 100_000 });
  });
  afterAll(() => (client.close(), cluster.stop()));
  const valueOf = async (key: string) => (await client.get(key))?.text();

  test('calls that write the same key take turns, also through a namespace', async () => {
    let runs = 0;
    await times(200, (index) => {
      const [own, key] = index % 2 ? [client, 'app/n'] : [client.namespace('app/'), 'n'];
      return own.transaction((tx) => (runs++, increment(tx, key)));
    });
    expect(await valueOf('app/n')).toBe('200');
    expect(runs).toBeLessThan(4 * 200);
  });

  test('calls that only read the same key run at once, and once', async () => {
    let runs = 0;
    const { promise: allRun, resolve } = Promise.withResolvers<void>();
    await times(20, (index) =>
      client.transaction(async (tx) => {
        await tx.get('settings');
        if (++runs === 20) resolve();
        await allRun;
        await increment(tx, `own/${index}`);
      }),
    );
    expect(runs).toBe(20);
  });

  test('a function that hangs during its turn does not block the others', async () => {
    const cancel = new AbortController();
    let runs = 0;
    const hanging = client.transaction(
      async (tx) => {
        await increment(tx, 'hung');
        await (++runs === 1 ? client.put('hung', '10') : never);
      },
      { signal: cancel.signal },
    );
    await expect.poll(() => runs).toBe(2);
    await times(5, () => client.transaction((tx) => increment(tx, 'hung')));
    cancel.abort(new Error('enough'));
    await expect(hanging).rejects.toThrow('enough');
    expect(await valueOf('hung')).toBe('15');
  });

  test('nested transactions, opposite orders and slow functions all finish', async () => {
    await times(6, (index) => {
      const [outer, inner] = index % 2 ? ['x', 'y'] : ['y', 'x'];
      return Promise.all([
        client.transaction(async (tx) => {
          await increment(tx, outer);
          await increment(tx, inner);
        }),
        client.transaction(async (tx) => {
          await increment(tx, 'nested');
          tx.put('shared', outer);
          await client.transaction((nested) => nested.put('shared', inner));
        }),
        client.transaction((tx) => sleep(300).then(() => increment(tx, 'slow'))),
      ]);
    });
    expect(await Promise.all(['x', 'y', 'nested', 'slow'].map(valueOf))).toEqual([
      '6',
      '6',
      '6',
      '6',
    ]);
  });

  test('a run that starts from the values of a conflict sees one revision, with 128 reads', async () => {
    const keys = Array.from({ length: 128 }, (_, index) => `wide/${index}`);
    const seen: unknown[] = [];
    await client.transaction(
      async (tx) => {
        const round = seen.length;
        if (round < 3) await Promise.all(keys.map((key) => tx.get(key)));
        if (round > 1) await client.put('wide/other', `${round}`);
        seen.push([await tx.get('wide/5'), round === 3 ? await tx.get('wide/other') : undefined]);
        if (round < 3) await client.put('wide/5', `${round}`);
        tx.put('wide/result', '');
      },
      { timeoutMs: 100_000 },
    );
    expect(seen.slice(0, 4)).toEqual([
      [undefined, undefined],
      ['0', undefined],
      ['1', undefined],
      ['2', '2'],
    ]);
  });

  test.each([
    ['timeoutMs', () => ({ timeoutMs: 100 }), 'was not applied'],
    ['signal', () => ({ signal: AbortSignal.timeout(100) }), 'aborted'],
  ])('%s ends a waiting function, which then commits nothing', async (key, options, text) => {
    const { promise: resumed, resolve } = Promise.withResolvers<void>();
    const work = async (tx: Transaction) => {
      tx.put(key, 'late');
      await resumed;
    };
    await expect(client.transaction(work, options())).rejects.toThrow(text);
    resolve();
    await client.transaction((tx) => increment(tx, `${key}/after`));
    expect(await valueOf(key)).toBeUndefined();
  });

  test('the default timeout does not end a function that only reads', async () => {
    using hasty = new Client({ endpoints: cluster.endpoints, timeoutMs: 20 });
    expect(await hasty.transaction(() => sleep(100).then(() => 'done'))).toBe('done');
  });

  test('a commit that is too large is refused, and one that is canceled in flight is unknown', async () => {
    for (const bytes of [1.7e6, 3e6]) {
      const large = client.transaction((tx) => tx.put('large', 'x'.repeat(bytes)));
      await expect(large).rejects.toThrow(/^(etcdserver|grpc): .*large/);
    }
    const cancel = new AbortController();
    const work = (tx: Transaction) => {
      tx.put('flight', '');
      setImmediate(() => cancel.abort());
    };
    await expect(client.transaction(work, { signal: cancel.signal })).rejects.toThrow(
      UnknownOutcomeError,
    );
  });

  test("a mirror's timeout limits its opening, and only that", async () => {
    const mute = createServer().listen(0, '127.0.0.1');
    await once(mute, 'listening');
    onTestFinished(() => void mute.close());
    const endpoints = [`127.0.0.1:${(mute.address() as AddressInfo).port}`];
    using cutOff = new Client({ endpoints, timeoutMs: Infinity });
    await expect(cutOff.mirror('m/', { timeoutMs: 100 })).rejects.toThrow('deadline exceeded');

    using mirror = await client.mirror('m/', { timeoutMs: 2_000 });
    await sleep(2_100);
    await client.put('m/a', 'v');
    await mirror.sync();
    expect([...mirror.values]).toEqual([['m/a', 'v']]);
  });
});
