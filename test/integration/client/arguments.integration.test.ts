// Odd values for every public method: a call works or names its argument, and harms no other call.
import { Readable } from 'node:stream';
import { inspect } from 'node:util';
import fc from 'fast-check';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { z } from 'zod';
import * as api from '../../../node/src/client/index.ts';
import { unlessAborted } from '../../../node/src/client/retry.ts';
import { sleep } from '../../../node/src/platform/testing/waiting.ts';
import { startCluster, type TestCluster } from '../../support/cluster.ts';
import { startCuttingProxy } from '../../support/cutting-proxy.ts';

const { Client, compare, op } = api;
const ODD = [undefined, null, NaN, Infinity, -1, 1.5, 1e30, 7n, '', '>=', true, {}, [1], () => {}];
const RANGE = '{prefix,rangeEnd,fromKey,revision,limit,sort,keysOnly,minModRevision}';

let cluster: TestCluster;
let client: api.Client;
beforeAll(async () => {
  cluster = await startCluster({ tls: true, flags: ['--bcrypt-cost=4', '--unsafe-no-fsync'] });
  client = new Client({ endpoints: cluster.endpoints, tls: cluster.clientTls! });
});
afterAll(() => (client.close(), cluster.stop()));

const inTransaction = new Proxy(
  {},
  {
    get:
      (_, name) =>
      (...args: unknown[]) =>
        client.transaction((tx) => Reflect.get(tx, name).apply(tx, args)),
  },
);

/** The methods of each object, with their parameters. Options are in braces, besides those of every call. */
const signatures = (session: api.Session): [object, string][] => [
  [
    client,
    `get key ${RANGE}; range key ${RANGE}; count key ${RANGE}; getAll key {pageSize,prefix}; pages key {revision};
    put key value {lease,prevKv,ignoreLease}; delete key {prevKv}; compact revision {physical}; namespace prefix;
    watch key {startRevision,rangeEnd,noPut,maxBufferedEvents} listener; session {ttl}; setEndpoints endpoints;
    transaction work {}; mirror prefix {schema}`,
  ],
  [
    client.leases,
    'grant ttl {id}; hold ttl {}; adopt lease {}; keepAliveOnce lease {}; revoke lease {}; timeToLive lease {keys}; list {}; release lease',
  ],
  [
    client.auth,
    `enable {}; disable {}; status {}; addUser name password {}; deleteUser name {}; changePassword name password {};
    grantRole user role {}; revokeRole user role {}; rolesOf name {}; users {}; roles {}; addRole name {}; deleteRole role {};
    permissionsOf role {}; grantPermission role access key {rangeEnd}; revokePermission role key {rangeEnd}`,
  ],
  [
    client.cluster,
    'list {serializable}; add peerUrls {}; addLearner peerUrls {}; promote id {}; update id peerUrls {}; remove id {}',
  ],
  [
    client.maintenance,
    `status endpoint {}; hashKv endpoint {revision}; defragment endpoint; snapshot {skipHashCheck}; moveLeader id {};
    leaderEndpoint {}; alarms {}; listAlarms {}; disarm alarm {}`,
  ],
  [client.usage, 'report endpoint {limit}'],
  [client.archive, 'status {}; disable endpoint {}'],
  [client.txn(), 'if conditions; thenDo ops; elseDo ops; commit {}'],
  [op, `get key ${RANGE}; put key value {lease}; delete key {prevKv}; txn txn`],
  [
    compare,
    `version key relation version {prefix}; createRevision key relation revision; modRevision key relation revision;
    value key relation value; lease key relation lease; exists key; missing key`,
  ],
  [
    inTransaction,
    'get key; getBytes key; getJson key schema; put key value {lease}; putJson key schema; delete key; require conditions',
  ],
  [new api.Mutex(session, 'lock'), 'lock {}; tryLock {}'],
  [new api.Election(session, 'election'), 'campaign value {}; leader {}'],
];

/** Sends what a method has built, and ends what it has started. */
async function settle(target: object, result: unknown): Promise<void> {
  const { next, commit, resign, release, close } = (result ?? {}) as Partial<
    Record<string, () => unknown>
  >;
  if (target === compare)
    await client
      .txn()
      .if(result as never)
      .commit();
  else if (target === op)
    await client
      .txn()
      .thenDo(result as never)
      .commit();
  else if (result instanceof api.Watch) await result.created.finally(() => result.cancel());
  else if (next) await Readable.from(result as AsyncIterable<unknown>).toArray();
  else if (!(result instanceof Client)) await (commit ?? resign ?? release ?? close)?.call(result);
}

test('an odd argument works or is named, and harms no other call', async () => {
  using _ = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  const valid: Record<string, unknown> = {
    revision: 1,
    version: 1,
    ttl: 60,
    lease: 5n,
    id: 5n,
    relation: '=',
    access: 'read',
    alarm: {},
    endpoint: cluster.endpoints[0],
    peerUrls: ['invalid'],
    schema: z.any(),
    work() {},
    listener: { events() {} },
  };
  const session = await client.session();
  const listener = { events: vi.fn(), resumed: vi.fn(), end: vi.fn() };
  await client.watch('bystander', {}, listener).created;
  const [wrong, values] = [new Array<string>(), [...ODD, ...fc.sample(fc.anything(), 3)]];
  for (const [target, methods] of signatures(session))
    for (const [method, ...parameters] of methods.split(/;\s+/).map((each) => each.split(' ')))
      for (const [index, parameter] of parameters.entries()) {
        const fields =
          parameter[0] === '{' ? [...(parameter.match(/\w+/g) ?? []), 'signal', 'timeoutMs'] : [];
        for (const [name, odd] of [fields.length > 0 ? 'options' : parameter, ...fields].flatMap(
          (one) => values.map((value) => [one, value] as const),
        )) {
          const args = parameters.map((each) => valid[each] ?? (each[0] === '{' ? {} : '1'));
          args[index] = fields.includes(name) ? { [name]: odd } : (odd as never);
          try {
            const call = async () =>
              settle(
                target,
                await Reflect.get(target, method!).apply(
                  target,
                  method === 'putJson' ? [...args, 1] : args,
                ),
              );
            await unlessAborted(call(), AbortSignal.timeout(5_000));
          } catch (error) {
            const { status, message } = error as api.StatusError;
            const isOfServer = status !== undefined && status !== api.GrpcStatus.Internal;
            const isNamed = message.toLowerCase().includes(name.toLowerCase().replace(/s$/, ''));
            if (!isOfServer && !isNamed && !(error instanceof api.InvalidValueError))
              wrong.push(`${method} ${name}=${inspect(odd)}: ${message}`);
          }
        }
      }
  expect(wrong).toEqual([]);
  await client.put('bystander', '');
  await expect.poll(() => listener.events).toHaveBeenCalledOnce();
  expect([listener.resumed.mock.calls, listener.end.mock.calls, session.signal.aborted]).toEqual([
    [],
    [],
    false,
  ]);
});

test('what released programs may pass keeps working, with one warning', async () => {
  vi.resetModules();
  const fresh = await import('../../../node/src/client/index.ts');
  using warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  using other = new fresh.Client({ endpoints: cluster.endpoints, tls: cluster.clientTls! });
  for (const options of [{ prefx: true }, { prefx: true, limit: '5' }])
    await other.range('a', options as never);
  expect((await other.leases.grant(60.5)).ttl).toBe(60);
  expect(warn.mock.calls).toEqual([['the unknown option "prefx" is ignored', 'BinnacleWarning']]);
});

test('a watch fails with wrong TLS settings, but waits for a member that is down', async () => {
  const { endpoints, clientTls } = cluster;
  const plain = endpoints.map((url) => url.replace('https', 'http'));
  for (const options of [
    { endpoints },
    { endpoints, tls: { caFile: clientTls!.caFile } },
    { endpoints: plain },
  ]) {
    using wrong = new Client({ ...options, timeoutMs: 200 });
    await expect(wrong.watch('a').created).rejects.toThrow('certificate');
  }
  await cluster.member(0).kill();
  const proxy = await startCuttingProxy(Number(new URL(endpoints[0]!).port));
  onTestFinished(() => proxy.close());
  using early = new Client({
    endpoints: [...endpoints, `http://127.0.0.1:${proxy.port}`],
    tls: clientTls!,
    timeoutMs: 200,
  });
  const { created } = early.watch('a');
  await expect(early.watch('a', { timeoutMs: 300 }).created).rejects.toThrow('deadline exceeded');
  await sleep(200);
  early.setEndpoints(endpoints);
  cluster.member(0).start();
  expect(await created).toBeGreaterThan(0);
});
