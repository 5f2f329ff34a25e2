// One member of Binnacle or etcd, whose data is replaced between workloads so that its code stays
// compiled.
import { PermissionType } from '../../../node/src/foundation/wire/gen/auth.ts';
import * as rpc from '../../../node/src/foundation/wire/gen/rpc.ts';
import type { Method } from '../../../node/src/foundation/wire/index.ts';
import { SimRandom } from '../../simulation/world/random.ts';
import { ROOT, addUser, enableAuth, logIn } from '../../support/accounts.ts';
import { startCluster, type TestCluster } from '../../support/cluster.ts';
import { Client, callOf, type Call } from '../../support/paced-client.ts';
import { TTL_SECONDS, inParallel, putOp } from '../../support/requests.ts';
import type { Transport } from '../../support/transports.ts';
import { END, keyOf, leaseOf, spanOf, valueOf, type Data } from './data.ts';

const { AuthService, KVService, LeaseService, MaintenanceService } = rpc;

export const USER = 'user';
export const roleOf = (number: number): string => `role-${number}`;

const TXN_KEYS = 1000;
const TXN_BYTES = 1_000_000;
const BREAK_IN_CALLS = 4000;
const FLAGS = [
  `--max-txn-ops=${TXN_KEYS}`,
  '--bcrypt-cost=4',
  '--auth-token-ttl=3600',
  '--log-level=error',
  // Extends the timeout of requests, which a large deletion can reach on a busy machine.
  '--election-timeout=10000',
];

export class Subject implements AsyncDisposable {
  readonly cluster: TestCluster;
  /** Before the first write of the data, and after the last. */
  revisions = { empty: 0, filled: 0 };
  tokens: { readonly root?: string; readonly user?: string } = {};

  private constructor(cluster: TestCluster) {
    this.cluster = cluster;
  }

  static async start(binary: string): Promise<Subject> {
    const place = () => ({ launch: () => ({ binary }) });
    const subject = new Subject(await startCluster({ flags: FLAGS, place }));
    for (const transport of ['grpc', 'json'] as const) await subject.#breakIn(transport);
    return subject;
  }

  connect(transport: Transport, as: 'root' | 'user'): Client {
    return new Client(this.cluster.member(0).clientUrl, transport, this.tokens[as]);
  }

  async replaceData(data: Data, writes: readonly Call[]): Promise<void> {
    await this.#removeUsers();
    using client = this.connect('grpc', 'root');
    const empty = await clear(client);
    this.revisions = { empty, filled: await fill(client, data, writes) };
    if (data.permissions === 0) return;
    await permit(client, data);
    await enableAuth(client);
    this.tokens = { root: await logIn(client, ROOT), user: await logIn(client, USER) };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.cluster.stop();
  }

  /** Most jobs are too short to make up for the compilation of the request path. */
  async #breakIn(transport: Transport): Promise<void> {
    using client = this.connect(transport, 'root');
    const key = Buffer.from('bystander');
    const calls = [
      callOf(KVService.put, { key }),
      callOf(KVService.range, { key }),
      callOf(KVService.txn, { success: [putOp({ key, prevKv: true })] }),
    ];
    await inParallel(numbers(BREAK_IN_CALLS), 20, (at) => client.unary(calls[at % calls.length]!));
  }

  async #removeUsers(): Promise<void> {
    if (this.tokens.root !== undefined) {
      using root = this.connect('grpc', 'root');
      await send(root, AuthService.authDisable);
      this.tokens = {};
    }
    using client = this.connect('grpc', 'root');
    const { users } = await send(client, AuthService.userList);
    for (const name of users) await send(client, AuthService.userDelete, { name });
    const { roles } = await send(client, AuthService.roleList);
    for (const role of roles) await send(client, AuthService.roleDelete, { role });
  }
}

/** The response has its declared type only over gRPC. */
export const send = <Req, Res>(client: Client, method: Method<Req, Res>, fields?: Partial<Req>) =>
  client.unary(callOf(method, fields ?? {})) as Promise<Res>;

export const numbers = (length: number): number[] => Array.from({ length }, (_, at) => at);

const revisionOf = ({ header }: { header: rpc.ResponseHeader | undefined }) => header!.revision;

/** @returns the revision of the empty store */
async function clear(client: Client): Promise<number> {
  const everything = { key: Buffer.of(0), rangeEnd: Buffer.of(0) };
  await send(client, KVService.deleteRange, everything);
  const { leases } = await send(client, LeaseService.leaseLeases);
  await inParallel(leases, 64, ({ id }) => send(client, LeaseService.leaseRevoke, { id }));
  const revision = revisionOf(await send(client, KVService.put, { key: Buffer.from('bystander') }));
  await send(client, KVService.compact, { revision, physical: true });
  await send(client, MaintenanceService.defragment);
  return revision;
}

/** The transactions that write each key once. */
export function writesOf(data: Data): Call[] {
  const all = numbers(data.keys);
  const order = data.isScattered ? new SimRandom(data.keys).shuffled(all) : all;
  const fitting = Math.floor(TXN_BYTES / (data.prefixBytes + data.valueBytes));
  const txnKeys = Math.min(TXN_KEYS, fitting);
  const putOf = (n: number) =>
    putOp({ key: keyOf(data, n), value: valueOf(data, n), lease: leaseOf(data, n) });
  return numbers(Math.ceil(data.keys / txnKeys)).map((at) =>
    callOf(KVService.txn, { success: order.slice(at * txnKeys, (at + 1) * txnKeys).map(putOf) }),
  );
}

/** @returns the last revision */
async function fill(client: Client, data: Data, calls: readonly Call[]): Promise<number> {
  await inParallel(numbers(data.leases), 64, (at) =>
    send(client, LeaseService.leaseGrant, { id: leaseOf(data, at), ttl: TTL_SECONDS }),
  );
  // Only identical transactions run at once, so that both servers get the same revisions.
  const workers = calls.length === 1 ? 32 : 1;
  const repeated = numbers(data.versions).flatMap(() => calls);
  await inParallel(repeated, workers, (call) => client.unary(call));
  return revisionOf(await send(client, KVService.deleteRange, spanOf(data, 0, data.deleted)));
}

async function permit(client: Client, data: Data): Promise<void> {
  const { keys, permissions, roles } = data;
  await inParallel(numbers(roles), 16, (at) =>
    send(client, AuthService.roleAdd, { name: roleOf(at) }),
  );
  const startOf = (at: number): number => (at === permissions ? END : (at * keys) / permissions);
  await inParallel(numbers(permissions), 16, (at) => {
    const span = spanOf(data, startOf(at), startOf(at + 1));
    const perm = { permType: PermissionType.READWRITE, ...span };
    return send(client, AuthService.roleGrantPermission, { name: roleOf(at % roles), perm });
  });
  await addUser(client, USER, roleOf(0));
  await inParallel(numbers(roles), 16, (at) =>
    send(client, AuthService.userGrantRole, { user: USER, role: roleOf(at) }),
  );
}
