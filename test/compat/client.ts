// A program that uses every export, method and option of the released client. surface.sh
// type-checks it against the working tree and compares its output between versions, so the output
// is deterministic.
import { setTimeout as sleep } from 'node:timers/promises';
import {
  AuthClient,
  Client,
  ClusterClient,
  compare,
  Election,
  EtcdError,
  GrpcStatus,
  isEtcdError,
  KeyValue,
  KvClient,
  Lease,
  LeaseClient,
  LeaseLostError,
  MaintenanceClient,
  Mutex,
  NotLeaderError,
  op,
  prefixEnd,
  Session,
  StatusError,
  Txn,
  Watch,
  WatchCompactedError,
  type Access,
  type Alarm,
  type AlarmKind,
  type AlarmsResult,
  type Bytes,
  type CallOptions,
  type ClientOptions,
  type DeleteOptions,
  type DeleteResult,
  type ErrorCode,
  type GetAllOptions,
  type GetOptions,
  type GrantResult,
  type HashResult,
  type Header,
  type HeldLock,
  type KeySelector,
  type Leadership,
  type Login,
  type Member,
  type MemberAddResult,
  type MemberCallOptions,
  type MembersResult,
  type Op,
  type OpResults,
  type PutOptions,
  type PutResult,
  type RangeOptions,
  type RangeResult,
  type Relation,
  type RolePermission,
  type SessionOptions,
  type StatusResult,
  type TimeToLiveResult,
  type TlsOptions,
  type TlsPem,
  type TxnResult,
  type WatchEvent,
  type WatchListener,
  type WatchOptions,
  type WatchResponse,
} from '@binnacle/node/client';

const endpoint = process.argv[2]!;
const plain = (value: unknown): unknown => {
  if (typeof value === 'bigint') return `${value}n`;
  if (value instanceof Uint8Array) return Buffer.from(value).toString('latin1');
  if (Array.isArray(value)) return value.map(plain);
  return typeof value === 'object' && value !== null
    ? Object.fromEntries(Object.entries(value).map(([key, each]) => [key, plain(each)]))
    : value;
};
const say = (what: string, ...rest: unknown[]): void =>
  console.log(what, JSON.stringify(rest.map(plain)));
/** Prints the parts of an error that programs match on. */
async function failure(what: string, call: () => unknown): Promise<void> {
  try {
    await call();
    say(what, 'no error');
  } catch (error) {
    if (error instanceof EtcdError) say(what, error.name, error.code, error.status, error.message);
    else if (error instanceof StatusError) say(what, error.name, error.status, error.message);
    else say(what, String(error));
  }
}

// Every option. data.sh covers TLS connections.
const pem: TlsPem = { ca: new Uint8Array(), cert: new Uint8Array(), key: new Uint8Array() };
const tls: TlsOptions[] = [
  { load: () => pem, serverName: 'db', insecureSkipVerify: false },
  { caFile: 'ca', certFile: 'crt', keyFile: 'key' },
  pem,
];
const login: Login[] = [{ user: 'root', password: 'secret' }, { token: 'token' }];
const options: ClientOptions = {
  endpoints: [endpoint],
  timeoutMs: 20_000,
  keepAliveTimeMs: 10_000,
  keepAliveTimeoutMs: 5_000,
  syncIntervalMs: 60_000,
  connectTimeoutMs: 3_000,
  maxReconnectDelayMs: 2_000,
  channelOptions: { 'grpc.primary_user_agent': 'compat' },
};
say('options', tls.length, login.length, GrpcStatus.Unavailable);

const client = new Client(options);
const kv: KvClient = client;
const call: CallOptions = { timeoutMs: 20_000, signal: new AbortController().signal, endpoint };
const member: MemberCallOptions = { timeoutMs: 20_000 };
const header = ({ revision, clusterId, memberId, raftTerm }: Header): unknown[] => [
  revision,
  clusterId > 0n,
  memberId > 0n,
  raftTerm > 0,
];
const shown = (one: KeyValue | undefined): unknown =>
  one && [
    one.keyText(),
    one.text(),
    one.createRevision,
    one.modRevision,
    one.version,
    one.lease,
    one.key,
    one.value,
  ];

// Keys
const putOptions: PutOptions = { lease: 0n, prevKv: true, ignoreValue: false, ignoreLease: false };
const put: PutResult = await kv.put('a/1', '{"n": 1}', { ...putOptions, ...call });
say('put', header(put.header), put.revision, put.prevKv);
say('put again', shown((await client.put('a/1', '{"n": 2}', { prevKv: true })).prevKv));
for (const key of ['a/2', 'a/3', 'b']) await client.put(key, `value of ${key}`);
const getOptions: GetOptions = { revision: 2, serializable: true };
say(
  'get',
  shown(await client.get('a/1', getOptions)),
  (await client.get('a/1'))?.json<{ n: number }>().n,
  await client.get('none'),
);
const selectors: KeySelector[] = [{ prefix: true }, { rangeEnd: 'a/3' }, { fromKey: true }, {}];
for (const selector of selectors)
  say(
    'range',
    (await client.range('a/1', selector)).kvs.map((one) => one.keyText()),
    await client.count('a/1', selector),
  );
const rangeOptions: RangeOptions = {
  prefix: true,
  limit: 2,
  sort: { by: 'mod', order: 'descend' },
  keysOnly: true,
  countOnly: false,
  minModRevision: 1,
  maxModRevision: 99,
  minCreateRevision: 1,
  maxCreateRevision: 99,
};
const range: RangeResult = await client.range('a/', rangeOptions);
say('range', header(range.header), range.revision, range.kvs.map(shown), range.count, range.more);
for (const by of ['key', 'version', 'create', 'mod', 'value'] as const)
  say(
    `by ${by}`,
    (await client.range('', { prefix: true, sort: { by, order: 'ascend' } })).kvs.map((one) =>
      one.keyText(),
    ),
  );
const all: GetAllOptions = { prefix: true, pageSize: 1, keysOnly: true };
for await (const one of client.getAll('a/', all)) say('all', shown(one));
const bytes: Bytes = prefixEnd(Buffer.from('a/'));
say('prefixEnd', bytes);

// Transactions
const relations: Relation[] = ['=', '!=', '<', '>'];
for (const relation of relations) {
  const { succeeded } = await client
    .txn()
    .if(
      compare.version('a/1', relation, 2),
      compare.createRevision('a/1', relation, 2),
      compare.modRevision('a/1', relation, 3),
      compare.value('a/1', relation, '{"n": 2}'),
      compare.lease('a/1', relation, 0n),
    )
    .commit();
  say(`compare ${relation}`, succeeded);
}
const inner: Txn<readonly [Op<PutResult>]> = client.txn().thenDo(op.put('t/inner', '1'));
const txn: TxnResult = await client
  .txn()
  .if(
    compare.exists('a/1'),
    compare.missing('none'),
    compare.version('a/', '>', 0, { prefix: true }),
  )
  .thenDo(
    op.put('t/1', '1', { prevKv: true }),
    op.get('a/1'),
    op.delete('a/3', { prevKv: true }),
    op.txn(inner),
  )
  .elseDo(op.get('a/1'))
  .commit(call);
say(
  'txn',
  txn.succeeded,
  txn.revision,
  header(txn.header),
  txn.results.length,
  inner.request().success.length,
);
const typed = await client.txn().thenDo(op.get('a/1'), op.put('t/2', '2')).commit();
if (typed.succeeded) {
  const results: OpResults<readonly [Op<RangeResult>, Op<PutResult>]> = typed.results;
  say('typed', results[0].count, results[1].revision);
}
const deleteOptions: DeleteOptions = { prefix: true, prevKv: true };
const deleted: DeleteResult = await client.delete('t/', deleteOptions);
say(
  'delete',
  header(deleted.header),
  deleted.revision,
  deleted.deleted,
  deleted.prevKvs.map(shown),
);

// Watches
const watchOptions: WatchOptions = {
  prefix: true,
  startRevision: 2,
  prevKv: true,
  noPut: false,
  noDelete: false,
  progressNotify: true,
  fragment: true,
  signal: new AbortController().signal,
  maxBufferedEvents: 100,
};
const event = ({ type, kv: one, prevKv }: WatchEvent): unknown[] => [
  type,
  one.keyText(),
  one.text(),
  one.modRevision,
  prevKv?.text(),
];
const watch: Watch = client.watch('a/', watchOptions);
say('watch', typeof (await watch.created), watch.key);
const seen: unknown[] = [];
for await (const { events, revision, header: head } of watch) {
  seen.push(...events.map(event));
  if (seen.length >= 5) {
    say('events', seen, revision > 0, head.revision > 0);
    break;
  }
}
const heard = await new Promise<unknown>((done) => {
  const listener: WatchListener = {
    events: ({ events }: WatchResponse) => done(events.map(event)),
    progress: () => undefined,
    resumed: () => undefined,
    end: () => undefined,
  };
  const listening = client.watch('heard', {}, listener);
  void listening.created.then(async () => {
    client.requestProgress();
    await client.put('heard', 'yes');
    listening.cancel();
  });
});
say('listener', heard);

// Leases, sessions, locks, elections
const leases: LeaseClient = client.leases;
const granted: GrantResult = await leases.grant(500, { id: 77n });
await client.put('leased', 'x', { lease: 77n });
const left: TimeToLiveResult = await leases.timeToLive(77n, { keys: true });
say(
  'lease',
  granted,
  left.grantedTtl,
  left.ttl > 400,
  left.keys,
  left.header.revision,
  await leases.list(),
  await leases.keepAliveOnce(77n),
);
const adopted: Lease = await leases.adopt(77n);
adopted
  .on('renewed', () => undefined)
  .on('lost', (error: LeaseLostError) => say('lost', error.leaseId));
say('adopted', adopted.id, adopted.ttl, adopted.signal.aborted);
adopted.release();
await leases.revoke(77n);
const held = await leases.hold(60, { id: 78n });
leases.release(held.id);
await held.revoke();
say('given up', held.signal.aborted, await client.get('leased'), await leases.list());
const sessionOptions: SessionOptions = { ttl: 30 };
const session: Session = await client.session(sessionOptions);
const other = await Session.open(client);
const lock: HeldLock = await new Mutex(session, 'lock').lock();
say(
  'lock',
  lock.key.startsWith('lock/'),
  lock.revision,
  lock.signal.aborted,
  await new Mutex(other, 'lock').tryLock(),
  (await client.txn().if(lock.isHeld()).commit()).succeeded,
  session.client === client,
  session.lease.ttl,
  session.signal.aborted,
);
await lock.release();
{
  await using again = await new Mutex(other, 'lock').lock();
  say('locked again', again.revision);
}
const election = new Election(session, 'office');
const leadership: Leadership = await election.campaign('first');
await leadership.proclaim('second');
for await (const leader of election.observe()) {
  say(
    'leader',
    leader.text(),
    leadership.key === leader.keyText(),
    leadership.revision,
    leadership.signal.aborted,
  );
  break;
}
await leadership.resign();
say('resigned', await election.leader());
await failure('no leader', () => leadership.proclaim('third'));
say(
  'errors',
  new NotLeaderError().message,
  new LeaseLostError(1n, 'why').message,
  new WatchCompactedError(5).compactRevision,
);
await session.close();
await other.close();

// The cluster and its members
const cluster: ClusterClient = client.cluster;
const members: MembersResult = await cluster.list({ serializable: true });
const [self]: Member[] = members.members;
say(
  'members',
  self?.name !== '',
  self?.isLearner,
  self?.clientUrls.length,
  self?.peerUrls.length,
  members.header.memberId === self?.id,
);
const added: MemberAddResult = await cluster.addLearner(['http://127.0.0.1:9']);
say('learner', added.member.isLearner, added.member.name, added.members.length);
say('moved', (await cluster.update(added.member.id, ['http://127.0.0.1:10'])).members.length);
await failure('promote', () => cluster.promote(added.member.id));
say('removed', (await cluster.remove(added.member.id)).members.length);
await failure('add', () => cluster.add(self?.peerUrls ?? []));
const maintenance: MaintenanceClient = client.maintenance;
const status: StatusResult = await maintenance.status(endpoint, member);
say(
  'status',
  status.leader === self?.id,
  status.isLearner,
  status.errors,
  status.downgradeInfo,
  status.dbSize > 0,
  status.dbSizeInUse > 0,
  status.dbSizeQuota > 0,
  status.raftTerm > 0,
  status.raftIndex > 0,
  status.raftAppliedIndex > 0,
  typeof status.version,
  typeof status.storageVersion,
);
const hash: HashResult = await maintenance.hashKv(endpoint, { revision: 5 });
say('hash', hash.hash > 0, hash.hashRevision, hash.compactRevision);
await maintenance.defragment(endpoint);
let size = 0;
for await (const chunk of maintenance.snapshot()) size += chunk.length;
const kinds: AlarmKind[] = ['none', 'nospace', 'corrupt'];
const alarms: AlarmsResult = await maintenance.listAlarms();
const none: Alarm[] = await maintenance.disarm({ memberId: 0n, alarm: 'none' });
say(
  'snapshot',
  size > 10_000,
  kinds,
  alarms.alarms,
  none,
  await maintenance.alarms(),
  (await maintenance.leaderEndpoint()) === endpoint,
);
await failure('move the leader', () => maintenance.moveLeader(12_345n));

// History
say('compact', (await client.compact(5, { physical: true })).revision);
await failure('get what is compacted', () => client.get('a/1', { revision: 2 }));
await failure('get the future', () => client.get('a/1', { revision: 10_000 }));
try {
  for await (const _ of client.watch('a/', { startRevision: 2 })) break;
} catch (error) {
  say(
    'watch what is compacted',
    error instanceof WatchCompactedError && error.compactRevision,
    isEtcdError(error, 'Compacted'),
  );
}
await failure('lease', () => leases.revoke(1n));
await failure('empty key', () => client.put('', 'x'));
await failure('too large', () => client.put('x', 'x'.repeat(2_000_000)));

// Users and roles
const auth: AuthClient = client.auth;
for (const role of ['root', 'some', 'other']) await auth.addRole(role);
for (const user of ['root', 'alice', 'bob']) await auth.addUser(user, 'secret');
await auth.addUser('certificate');
const accesses: Access[] = ['read', 'write', 'readwrite'];
for (const access of accesses)
  await auth.grantPermission('some', access, `${access}/`, { prefix: true });
await auth.revokePermission('some', 'write/', { prefix: true });
const permissions: RolePermission[] = await auth.permissionsOf('some');
say(
  'permissions',
  permissions.map(({ access, key, rangeEnd }) => [access, key, rangeEnd]),
);
await auth.grantRole('root', 'root');
await auth.grantRole('alice', 'some');
await auth.grantRole('alice', 'other');
await auth.revokeRole('alice', 'other');
await auth.deleteRole('other');
await auth.deleteUser('bob');
await auth.changePassword('alice', 'changed');
say(
  'users',
  await auth.users(),
  await auth.roles(),
  await auth.rolesOf('alice'),
  await auth.status(),
);
await auth.enable();
await sleep(100);
const alice = new Client({ endpoints: [endpoint], user: 'alice', password: 'changed' });
say('alice', (await alice.put('readwrite/1', 'x')).revision);
const code: ErrorCode = 'PermissionDenied';
await alice.get('a/1').catch((error: unknown) => say('denied', isEtcdError(error, code)));
alice.close();
using root = new Client({ endpoints: [endpoint], user: 'root', password: 'secret' });
await root.auth.disable();
await failure('wrong password', async () => {
  await root.auth.enable();
  await new Client({ endpoints: [endpoint], user: 'alice', password: 'no' }).get('a');
});
await root.auth.disable();

client.setEndpoints([endpoint]);
await client.syncEndpoints();
say('endpoints', client.endpoints.length, KeyValue.name, new EtcdError('Compacted').code);
leases.close();
client.close();
client[Symbol.dispose]();
say('done');
process.exit();
