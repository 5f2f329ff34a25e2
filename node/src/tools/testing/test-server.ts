// A server for users' tests: a real single member with in-memory data, listening on a local port.
import { compare, genSalt, hash } from 'bcryptjs';
import { SILENT_LOGGER, type World } from '../../foundation/base/index.ts';
import { MemoryDisk } from '../../foundation/base/testing/memory-disk.ts';
import { HealthStatus, healthService } from '../../store/api/index.ts';
import { realClock, realRandom } from '../../foundation/platform/index.ts';
import { RpcServer } from '../../store/rpc/index.ts';
import {
  clientServices,
  BackgroundTasks,
  LeaseForwarder,
  publish,
} from '../../store/server/index.ts';
import { loneConfig, startLoneMember, type LoneMember } from './lone-member.ts';

const HOST = '127.0.0.1';
/** Grace period for calls in flight when the server stops. */
const GRACE_MS = 100;
/** bcrypt's minimum cost, because test passwords need no protection. */
const PASSWORD_COST = 4;
/** Entries between Raft snapshots; etcd's default. */
const SNAPSHOT_COUNT = '10000';

const passwords = {
  hash: async (password: string) =>
    btoa((await hash(password, await genSalt(PASSWORD_COST))).replace(/^\$2b/, '$2a')),
  matches: (password: string, stored: Uint8Array) =>
    compare(password, Buffer.from(stored).toString()),
};

export interface TestServerOptions {
  /** Port on 127.0.0.1. Default: a free port. */
  readonly port?: number;
}

/**
 * A test server that runs the production member code with its data in memory. Keys, ranges,
 * transactions, watches, leases, locks, users and errors behave as in any single-member cluster.
 * Each server starts empty, and several can run at the same time.
 * @example
 * await using server = await TestServer.start();
 * using client = new Client({ endpoints: [server.endpoint] });
 * await client.put('greeting', 'hello');
 */
export class TestServer implements AsyncDisposable {
  /** The client URL, `http://127.0.0.1:PORT`, for use with this or any other etcd client. */
  readonly endpoint: string;
  readonly #lone: LoneMember;
  readonly #duties: BackgroundTasks;
  readonly #server: RpcServer;
  #stopped: Promise<void> | undefined;

  private constructor(
    endpoint: string,
    lone: LoneMember,
    duties: BackgroundTasks,
    server: RpcServer,
  ) {
    this.endpoint = endpoint;
    this.#lone = lone;
    this.#duties = duties;
    this.#server = server;
  }

  /**
   * Resolves when the server is ready for clients.
   * @throws Error EADDRINUSE if the port is in use
   */
  static async start({ port = 0 }: TestServerOptions = {}): Promise<TestServer> {
    const world: World = { clock: realClock, random: realRandom, disk: new MemoryDisk() };
    const config = loneConfig({
      'snapshot-count': SNAPSHOT_COUNT,
      'snapshot-catchup-entries': '100',
      'backend-batch-interval': '100ms',
    });
    const lone = await startLoneMember(world, { config });
    const { member, boot, calls } = lone;
    const duties = new BackgroundTasks(member, boot, calls);
    duties.start();
    const server = new RpcServer({
      clock: realClock,
      logger: SILENT_LOGGER,
      maxRequestBytes: config.maxRequestBytes,
      servesJson: true,
    });
    const health = new HealthStatus(false);
    const leases = new LeaseForwarder(member, calls);
    for (const service of clientServices({ member, leases, health, passwords }))
      server.register(service);
    server.register(healthService(health));
    const stop = (): Promise<void> => stopAll(server, duties, lone);
    const listening = await server.listen({ host: HOST, port }).catch(async (error: unknown) => {
      await stop();
      throw error;
    });
    const endpoint = `http://${HOST}:${listening.port}`;
    await publish(
      member,
      () => [endpoint],
      () => false,
    );
    health.set(true);
    return new TestServer(endpoint, lone, duties, server);
  }

  /**
   * Stops the server and discards its data. Close clients first, or they keep trying to reconnect.
   */
  stop(): Promise<void> {
    return (this.#stopped ??= stopAll(this.#server, this.#duties, this.#lone));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}

async function stopAll(
  server: RpcServer,
  duties: BackgroundTasks,
  lone: LoneMember,
): Promise<void> {
  duties.stop();
  await Promise.all([server.close({ graceMs: GRACE_MS }), lone.member.stop()]);
  await lone.lock.release();
  const failure = lone.failure();
  if (failure !== undefined) throw new Error('the test server has failed', { cause: failure });
}
