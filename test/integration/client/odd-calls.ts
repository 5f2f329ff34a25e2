// A call of every public method with each odd value in each argument and option.
import { Readable } from 'node:stream';
import { inspect } from 'node:util';
import { z } from 'zod';
import type * as current from '../../../node/src/foundation/client/index.ts';
import type { Client, Session } from '../../../node/src/foundation/client/index.ts';

type Api = typeof current;

const ODD: readonly unknown[] = [
  undefined,
  null,
  NaN,
  Infinity,
  -1,
  0,
  1.5,
  1e30,
  7n,
  '',
  '>=',
  true,
  false,
  {},
  [1],
  () => {},
];
const RANGE = '{prefix,rangeEnd,fromKey,revision,limit,sort,keysOnly,minModRevision}';

/** The value of each parameter that is not the odd one. The default is '1'. */
const VALID: Record<string, unknown> = {
  revision: 1,
  version: 1,
  ttl: 60,
  lease: 5n,
  id: 5n,
  relation: '=',
  access: 'read',
  alarm: {},
  peerUrls: ['invalid'],
  schema: z.any(),
  work() {},
  listener: { events() {} },
};

interface OddCall {
  /** Such as `client.put lease=false`. */
  readonly title: string;
  /** The odd parameter or option. */
  readonly name: string;
  readonly odd: unknown;
  call(): Promise<void>;
}

/** Leaves out the methods that `api` does not have. */
export function* oddCalls(api: Api, session: Session, more: unknown[] = []): Generator<OddCall> {
  const { client } = session;
  const valid: Record<string, unknown> = { ...VALID, endpoint: client.endpoints[0] };
  for (const [owner, target, methods] of signatures(api, client, session)) {
    for (const [method = '', ...parameters] of methods.split(/;\s+/).map((one) => one.split(' '))) {
      const implementation = Reflect.get(target, method) as (...args: unknown[]) => unknown;
      if (implementation === undefined) continue;
      for (const { index, name, isOption } of placesIn(parameters)) {
        for (const odd of [...ODD, new URL(client.endpoints[0]!), ...more]) {
          const args = parameters.map((each) => valid[each] ?? (each[0] === '{' ? {} : '1'));
          args[index] = isOption ? { [name]: odd } : (odd as object);
          const call = async () =>
            settle(api, client, owner, await implementation.apply(target, args));
          yield { title: `${owner}.${method} ${name}=${titleOf(odd)}`, name, odd, call };
        }
      }
    }
  }
}

const titleOf = (odd: unknown): string => (odd instanceof URL ? 'URL' : inspect(odd));

function placesIn(parameters: readonly string[]) {
  return parameters.flatMap((parameter, index) => {
    // Any value that JSON can represent is valid.
    if (parameter === 'json') return [];
    if (parameter[0] !== '{') return [{ index, name: parameter, isOption: false }];
    const options = [...(parameter.match(/\w+/g) ?? []), 'signal', 'timeoutMs'];
    return [
      { index, name: 'options', isOption: false },
      ...options.map((name) => ({ index, name, isOption: true })),
    ];
  });
}

/** Has the methods of a transaction, and runs each call in a new one. */
function inTransaction(client: Client): object {
  if (!('transaction' in client)) return {};
  const get =
    (_: object, name: string) =>
    (...args: unknown[]) =>
      client.transaction(
        (tx) => Reflect.apply(Reflect.get(tx, name) as () => unknown, tx, args) as unknown,
      );
  return new Proxy({}, { get });
}

const CLIENT_METHODS = `get key ${RANGE};
  range key ${RANGE};
  count key ${RANGE};
  getAll key {pageSize,prefix};
  pages key {revision};
  put key value {lease,prevKv,ignoreLease};
  delete key {prevKv};
  compact revision {physical};
  namespace prefix;
  watch key {startRevision,rangeEnd,noPut,maxBufferedEvents} listener;
  session {ttl};
  setEndpoints endpoints;
  transaction work {};
  mirror prefix {schema};
  getJson key schema {revision};
  putJson key schema json {lease};
  putWithTtl key value ttl {prevKv};
  withLock name work {ttl}`;

const LEASES_METHODS = `grant ttl {id};
  hold ttl {};
  adopt lease {};
  keepAliveOnce lease {};
  revoke lease {};
  timeToLive lease {keys};
  list {};
  release lease`;

const AUTH_METHODS = `enable {};
  disable {};
  status {};
  addUser name password {};
  deleteUser name {};
  changePassword name password {};
  grantRole user role {};
  revokeRole user role {};
  rolesOf name {};
  users {};
  roles {};
  addRole name {};
  deleteRole role {};
  permissionsOf role {};
  grantPermission role access key {rangeEnd};
  revokePermission role key {rangeEnd}`;

const CLUSTER_METHODS = `list {serializable};
  add peerUrls {};
  addLearner peerUrls {};
  promote id {};
  update id peerUrls {};
  remove id {}`;

const MAINTENANCE_METHODS = `status endpoint {};
  hashKv endpoint {revision};
  defragment endpoint;
  snapshot {skipHashCheck};
  moveLeader id {};
  leaderEndpoint {};
  alarms {};
  listAlarms {};
  disarm alarm {}`;

const COMPARE_METHODS = `version key relation version {prefix};
  createRevision key relation revision;
  modRevision key relation revision;
  value key relation value;
  lease key relation lease;
  exists key;
  missing key`;

const TX_METHODS = `get key;
  getBytes key;
  getJson key schema;
  put key value {lease};
  putJson key schema json;
  delete key;
  require conditions`;

/**
 * The methods of each object, with their parameters. Options are in braces, besides those of every
 * call.
 */
const signatures = (api: Api, client: Client, session: Session): [string, object, string][] => [
  ['client', client, CLIENT_METHODS],
  ['leases', client.leases, LEASES_METHODS],
  ['auth', client.auth, AUTH_METHODS],
  ['cluster', client.cluster, CLUSTER_METHODS],
  ['maintenance', client.maintenance, MAINTENANCE_METHODS],
  ['usage', client.usage, 'report endpoint {limit}'],
  ['archive', client.archive, 'status {}; disable endpoint {}'],
  ['txn', client.txn(), 'if conditions; thenDo ops; elseDo ops; commit {}'],
  ['op', api.op, `get key ${RANGE}; put key value {lease}; delete key {prevKv}; txn txn`],
  ['compare', api.compare, COMPARE_METHODS],
  ['tx', inTransaction(client), TX_METHODS],
  ['mutex', new api.Mutex(session, 'lock'), 'lock {}; tryLock {}'],
  ['election', new api.Election(session, 'election'), 'campaign value {}; leader {}'],
];

/** Sends what a method has built, and ends what it has started. */
async function settle(api: Api, client: Client, owner: string, result: unknown): Promise<void> {
  const { next, commit, resign, release, close } = (result ?? {}) as Partial<
    Record<string, () => unknown>
  >;
  const txn = client.txn();
  if (owner === 'compare') await txn.if(result as Parameters<typeof txn.if>[0]).commit();
  else if (owner === 'op') await txn.thenDo(result as Parameters<typeof txn.thenDo>[0]).commit();
  else if (result instanceof api.Watch) await result.created.finally(() => result.cancel());
  else if (next) await Readable.from(result as AsyncIterable<unknown>).toArray();
  else if (!(result instanceof api.Client))
    await (commit ?? resign ?? release ?? close)?.call(result);
}
