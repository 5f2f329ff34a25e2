// Draws calls of the other services: maintenance, leases, locks, elections and authentication.
import { PermissionType } from '../../../node/src/foundation/wire/gen/auth.ts';
import * as rpc from '../../../node/src/foundation/wire/gen/rpc.ts';
import {
  ElectionService,
  type LeaderKey,
} from '../../../node/src/foundation/wire/gen/v3election.ts';
import { LockService } from '../../../node/src/foundation/wire/gen/v3lock.ts';
import type { Method } from '../../../node/src/foundation/wire/index.ts';
import { PASSWORD } from '../../support/accounts.ts';
import type { Client } from '../../support/paced-client.ts';
import { TTL_SECONDS } from '../../support/requests.ts';
import { END, keyOf, leaseOf } from './data.ts';
import { connectAll, crowd, drawClients, items } from './job.ts';
import type { Draw, Job, Scene } from './job.ts';
import { USER, roleOf, send } from './subject.ts';

const { AuthService, ClusterService, KVService, LeaseService, MaintenanceService } = rpc;

const nameOf = ({ path }: Method<unknown, unknown>): string => path.replace(/.*\//, '');

/** One call that covers all the data. */
const once = <Req>(
  method: Method<Req, unknown>,
  effect: Job['effect'],
  fields: (scene: Scene) => Partial<Req> = () => ({}),
): Job => ({
  kind: nameOf(method as Method<unknown, unknown>),
  options: {},
  effect,
  prepare: (scene) => () => items(scene.connect('root'), method, fields(scene)),
});

/** Repeats some small calls, more often on more data. */
const often =
  (
    kind: string,
    effect: Job['effect'],
    perSize: number,
    operate: (client: Client, scene: Scene, at: number) => Promise<unknown>,
  ) =>
  (clients: number): Job => ({
    kind,
    options: { clients },
    effect,
    prepare: (scene) =>
      crowd(connectAll(scene, clients, 'root'), perSize * scene.size, (client, at) =>
        operate(client, scene, at).then(() => 0),
      ),
  });

const scan: Draw = (random) =>
  random.pick([
    once(MaintenanceService.hashKV, 'reads'),
    once(MaintenanceService.hashKV, 'reads', ({ revisions }) => ({ revision: revisions.filled })),
    once(MaintenanceService.hash, 'reads'),
    once(MaintenanceService.snapshot, 'reads'),
    once(MaintenanceService.defragment, 'writes'),
    once(KVService.compact, 'destroys', ({ revisions }) => ({
      revision: revisions.filled,
      physical: true,
    })),
  ]);

const query: Draw = (random) => {
  const { status, alarm } = MaintenanceService;
  const methods = [status, alarm, ClusterService.memberList, AuthService.authStatus];
  const method = random.pick(methods as Method<unknown, unknown>[]);
  const effect = method === alarm || method === AuthService.authStatus ? 'writes' : 'reads';
  return often(nameOf(method), effect, 30, (client) => send(client, method))(drawClients(random));
};

const lease: Draw = (random, { leases }) => {
  if (leases === 0) return undefined;
  const clients = drawClients(random);
  const { leaseKeepAlive, leaseLeases, leaseTimeToLive } = LeaseService;
  return random.pick([
    once(leaseLeases, 'reads'),
    once(leaseTimeToLive, 'reads', () => ({ id: 1n, keys: true })),
    often('LeaseTimeToLive without keys', 'reads', 30, (client, { data }, at) =>
      send(client, leaseTimeToLive, { id: leaseOf(data, at) }),
    )(clients),
    often('LeaseKeepAlive', 'reads', 30, (client, { data }, at) =>
      send(client, leaseKeepAlive, { id: leaseOf(data, at) }),
    )(clients),
  ]);
};

async function withLease(client: Client, at: number, use: (lease: bigint) => Promise<unknown>) {
  const id = BigInt(END + at);
  await send(client, LeaseService.leaseGrant, { id, ttl: TTL_SECONDS });
  await use(id);
  await send(client, LeaseService.leaseRevoke, { id });
}

const session = often('lease with a key', 'writes', 15, (client, { data }, at) =>
  withLease(client, at, (id) => send(client, KVService.put, { key: keyOf(data, END), lease: id })),
);

const lock = often('Lock', 'writes', 10, (client, { data }, at) =>
  withLease(client, at, async (id) => {
    const name = keyOf(data, END);
    await send(client, LockService.lock, { name, lease: id });
    await send(client, LockService.unlock, {
      key: Buffer.from(`${String(name)}/${id.toString(16)}`),
    });
  }),
);

const election = often('Campaign', 'writes', 6, (client, { data }, at) =>
  withLease(client, at, async (id) => {
    const name = keyOf(data, END);
    const won = await send(client, ElectionService.campaign, { name, lease: id });
    const leader = won.leader as LeaderKey;
    await send(client, ElectionService.proclaim, { leader, value: name });
    await send(client, ElectionService.leader, { name });
    await send(client, ElectionService.resign, { leader });
  }),
);

const coordination: Draw = (random) => {
  const clients = drawClients(random);
  // A campaign's response is sent back, so it must be decoded.
  return random.pick([session(clients), lock(clients), { ...election(clients), needsGrpc: true }]);
};

/** Each of these calls may take time in proportion to the permissions, so their number is fixed. */
const administration: Draw = (random, { permissions }) => {
  if (permissions === 0) return undefined;
  const role = roleOf(0);
  const calls = {
    RoleGet: (client) => send(client, AuthService.roleGet, { role }),
    RoleList: (client) => send(client, AuthService.roleList),
    UserGet: (client) => send(client, AuthService.userGet, { name: USER }),
    Authenticate: (client) =>
      send(client, AuthService.authenticate, { name: USER, password: PASSWORD }),
    'UserAdd and UserDelete': async (client) => {
      await send(client, AuthService.userAdd, { name: 'guest', password: PASSWORD });
      await send(client, AuthService.userGrantRole, { user: 'guest', role });
      await send(client, AuthService.userDelete, { name: 'guest' });
    },
    'grant, read and revoke': async (client, scene) => {
      const key = keyOf(scene.data, END);
      const perm = { permType: PermissionType.READ, key, rangeEnd: Buffer.of(0) };
      await send(client, AuthService.roleGrantPermission, { name: role, perm });
      await send(scene.connect(), KVService.range, { key });
      await send(client, AuthService.roleRevokePermission, { role, ...perm });
    },
  } satisfies Record<string, (client: Client, scene: Scene) => Promise<unknown>>;
  const [kind, call] = random.pick(Object.entries(calls));
  return {
    kind,
    options: {},
    effect: 'writes',
    prepare: (scene) =>
      crowd([scene.connect('root')], 30, (client) => call(client, scene).then(() => 0)),
  };
};

export const SERVICES = [
  ...[scan, scan, scan, query, lease, lease, lease, coordination, coordination],
  ...[administration, administration, administration, administration, administration],
];
