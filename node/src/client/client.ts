// The client's entry point: one object per cluster.
import { concatBytes } from '../base/bytes.ts';
import { check, checkOptions } from './arguments.ts';
import { ArchiveClient } from './archive.ts';
import { AuthClient } from './auth.ts';
import { ClusterClient } from './cluster.ts';
import { KeepAliver } from './keep-alive.ts';
import { toBytes, type Bytes } from './keys.ts';
import { KvClient } from './kv.ts';
import { LeaseClient } from './lease.ts';
import { MaintenanceClient } from './maintenance.ts';
import { Mirror, type MirrorOptions } from './mirror.ts';
import { Namespace } from './namespace.ts';
import { CLIENT_OPTIONS, TLS_OPTIONS, type CallOptions, type ClientOptions } from './options.ts';
import { Session, type SessionOptions } from './session.ts';
import { Transaction } from './transaction.ts';
import { Transport } from './transport.ts';
import { WatchHub } from './watch-hub.ts';
import { UsageClient } from './usage.ts';
import type { Watch, WatchListener, WatchOptions } from './watch.ts';

/** State shared by a client and its namespaces. */
class Shared {
  readonly transport: Transport;
  readonly watches: WatchHub;
  readonly keeper: KeepAliver;
  syncTimer: ReturnType<typeof setInterval> | undefined;

  constructor(options: ClientOptions) {
    check({ endpoints: options?.endpoints });
    checkOptions(options, CLIENT_OPTIONS);
    checkOptions(options.tls ?? {}, TLS_OPTIONS);
    this.transport = new Transport(options);
    this.watches = new WatchHub(this.transport);
    this.keeper = new KeepAliver(this.transport);
  }
}

/** The part of the keyspace that a client operates on. */
class Scope {
  readonly shared: Shared;
  readonly prefix: Uint8Array;
  readonly namespace: Namespace | undefined;

  constructor(shared: Shared, prefix: Uint8Array = new Uint8Array()) {
    this.shared = shared;
    this.prefix = prefix;
    this.namespace = prefix.length > 0 ? new Namespace(shared.transport, prefix) : undefined;
  }
}

/**
 * A client for one cluster, with a connection to each endpoint. Key operations and transactions are
 * methods of the client; the other services are its properties. Call `close` when you are done,
 * because open connections keep the process running.
 * @example
 * using client = new Client({ endpoints: ['http://127.0.0.1:2379'] }); // closed at the end of the block
 */
export class Client extends KvClient implements Disposable {
  readonly leases: LeaseClient;
  readonly cluster: ClusterClient;
  readonly maintenance: MaintenanceClient;
  readonly auth: AuthClient;
  readonly usage: UsageClient;
  readonly archive: ArchiveClient;
  readonly #scope: Scope;
  readonly #shared: Shared;

  /**
   * Connects on the first call.
   * @throws TypeError for an invalid endpoint, or Error for an
   * unreadable certificate file
   */
  constructor(options: ClientOptions);
  /** @internal */
  constructor(scope: Scope);
  constructor(options: ClientOptions | Scope) {
    const scope = options instanceof Scope ? options : new Scope(new Shared(options));
    const { shared, namespace } = scope;
    const { transport, keeper } = shared;
    super(namespace ?? transport);
    this.#scope = scope;
    this.#shared = shared;
    this.leases = new LeaseClient(transport, keeper, namespace);
    this.cluster = new ClusterClient(transport);
    this.maintenance = new MaintenanceClient(transport);
    this.auth = new AuthClient(transport);
    this.usage = new UsageClient(transport);
    this.archive = new ArchiveClient(transport);
    if (options instanceof Scope || options.syncIntervalMs === undefined) return;
    // A failed sync is retried at the next interval.
    const sync = (): void => void this.syncEndpoints().catch(() => {});
    shared.syncTimer = setInterval(sync, options.syncIntervalMs);
    shared.syncTimer.unref();
  }

  /** The current endpoints. */
  get endpoints(): readonly string[] {
    return this.#shared.transport.pool.urls;
  }

  /** Replaces the endpoints. Watches and leases switch to the new ones. */
  setEndpoints(endpoints: readonly string[]): void {
    check({ endpoints });
    this.#shared.transport.pool.update(endpoints);
  }

  /** Replaces the endpoints with the client URLs of all voting members. */
  async syncEndpoints(): Promise<void> {
    const { members } = await this.cluster.list();
    const urls = members.filter((each) => !each.isLearner).flatMap((each) => each.clientUrls);
    if (urls.length > 0) this.setEndpoints(urls);
  }

  /**
   * Returns a client that is restricted to keys with `prefix`. It adds the prefix to reads, writes,
   * watches, locks and elections, and strips it from responses. `auth`, `cluster`, `maintenance`
   * and `usage` still apply to the whole cluster. Both clients share connections, watches and
   * leases, so closing one closes the other.
   * @example const jobs = client.namespace('jobs/');
   * await jobs.put('1', 'new'); // jobs/1
   */
  namespace(prefix: Bytes): Client {
    check({ keyPrefix: prefix });
    return new Client(new Scope(this.#shared, concatBytes([this.#scope.prefix, toBytes(prefix)])));
  }

  /**
   * Watches a key or a range. Iterate over the result, or pass a listener.
   * @example for await (const { events } of client.watch('jobs/', { prefix: true })) …
   */
  watch(key: Bytes, options: WatchOptions = {}, listener?: WatchListener): Watch {
    return this.#shared.watches.watch(key, options, listener, this.#scope.namespace);
  }

  /**
   * Requests a progress notification for each watch, which is sent once all watches have caught up.
   */
  requestProgress(): void {
    this.#shared.watches.requestProgress();
  }

  /**
   * Runs `work` as a serializable transaction, and returns its result. After a conflict, `work` runs
   * again, so it must have no other effects. The timeout covers all runs. Servers limit a transaction to
   * 128 reads and 128 writes by default.
   * @throws what `work` throws, ConditionFailedError, or UnknownOutcomeError. Only after the last may
   * something have been written.
   */
  async transaction<T>(
    work: (tx: Transaction) => T | Promise<T>,
    options: CallOptions = {},
  ): Promise<T> {
    check({ work });
    checkOptions(options, []);
    const timeoutMs = options.timeoutMs ?? this.#shared.transport.timeoutMs;
    return Transaction.run(this, work, { ...options, timeoutMs });
  }

  /** Reads all keys with a prefix, and keeps that copy up to date. */
  async mirror<T = string>(prefix: Bytes, options: MirrorOptions<T> = {}): Promise<Mirror<T>> {
    check({ keyPrefix: prefix });
    checkOptions(options, ['schema']);
    const source = {
      client: this,
      transport: this.#shared.transport,
      namespace: this.#scope.namespace,
    };
    return Mirror.open(source, prefix, options);
  }

  /** Opens a session for locks and elections. */
  session(options: SessionOptions = {}): Promise<Session> {
    return Session.open(this, options);
  }

  /**
   * Cancels all watches, stops renewing leases (which are reported as lost), and closes the
   * connections.
   */
  close(): void {
    const { syncTimer, watches, keeper, transport } = this.#shared;
    clearInterval(syncTimer);
    watches.close();
    keeper.close();
    transport.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }
}
