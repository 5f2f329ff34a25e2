// The client's entry point: one object per cluster.
import { concatBytes } from '../base/bytes.ts';
import { KVService } from '../wire/gen/rpc.ts';
import { within } from './abort.ts';
import { check, checkOptions } from './arguments.ts';
import { ArchiveClient } from './archive.ts';
import { AuthClient } from './auth.ts';
import { ClusterClient } from './cluster.ts';
import { KeepAliver } from './keep-alive.ts';
import { toBytes, type Bytes } from './keys.ts';
import { KvClient } from './kv.ts';
import { LeaseClient } from './lease.ts';
import { LocalTurns } from './local-turns.ts';
import {
  AuditSchedule,
  Mutex,
  Session,
  type Audits,
  type LockGuard,
  type SessionOptions,
} from './locks/index.ts';
import { MaintenanceClient } from './maintenance.ts';
import { Mirror, type MirrorOptions } from './mirror.ts';
import { Namespace } from './namespace.ts';
import { CLIENT_OPTIONS, TLS_OPTIONS, type CallOptions, type ClientOptions } from './options.ts';
import { newAttempts, wasRefused } from './refusals.ts';
import { putRequest } from './requests.ts';
import { putResult, type PutResult } from './results.ts';
import { unlessAborted } from './retry.ts';
import { TransactionRunner } from './transaction-runner.ts';
import type { Transaction } from './transaction.ts';
import { Transport } from './transport.ts';
import { WatchHub } from './watch-hub.ts';
import { UsageClient } from './usage.ts';
import type { Watch, WatchListener, WatchOptions } from './watch.ts';

/** An unused lease also expires, so a call waits only briefly for its revocation. */
const CLEAN_UP_MS = 1_000;

/** State shared by a client and its namespaces. */
class Shared {
  readonly transport: Transport;
  readonly watches: WatchHub;
  readonly keeper: KeepAliver;
  readonly audits: AuditSchedule;
  /** The keys that transactions are committing. */
  readonly turns = new LocalTurns();
  syncTimer: ReturnType<typeof setInterval> | undefined;

  constructor(options: ClientOptions) {
    check({ endpoints: options?.endpoints });
    // `needsLogin && name` is false without a login.
    const login = { user: options.user || undefined, password: options.password || undefined };
    checkOptions({ ...options, ...login }, CLIENT_OPTIONS);
    checkOptions(options.tls ?? {}, TLS_OPTIONS);
    this.transport = new Transport(options);
    this.watches = new WatchHub(this.transport);
    this.keeper = new KeepAliver(this.transport);
    this.audits = new AuditSchedule(new KvClient(this.transport));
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
 * // `using` closes the client at the end of the block.
 * using client = new Client({ endpoints: ['http://127.0.0.1:2379'] });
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
   * @throws TypeError for an invalid endpoint, or Error for an unreadable certificate file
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

  /** @internal Used only by sessions. */
  get audits(): Audits {
    return { schedule: this.#shared.audits, namespace: this.#scope.prefix };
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
   * Runs `work` as a serializable transaction, and returns its result. After a conflict, `work`
   * runs again, so it must have no other effects. Transactions of this client that both read and
   * write the same key take turns. The timeout covers all runs and the wait. A `timeoutMs` or
   * `signal` that is passed here also ends the call while `work` is waiting. Servers limit a
   * transaction to 128 reads and 128 writes by default.
   * @throws what `work` throws, ConditionFailedError, the server's refusal, or UnknownOutcomeError.
   * Only after the last may something have been written.
   */
  async transaction<T>(
    work: (tx: Transaction) => T | Promise<T>,
    options: CallOptions = {},
  ): Promise<T> {
    check({ work });
    checkOptions(options, []);
    const { turns, transport } = this.#shared;
    const deps = { client: this, turns, prefix: this.#scope.prefix };
    return new TransactionRunner(deps, options, transport.timeoutMs).run(work);
  }

  /**
   * Writes a key that is deleted after `ttlSeconds`, unless it is written again. Each call grants a
   * lease of its own. To keep a key for as long as the program runs, use `leases.hold`.
   * @example await client.putWithTtl('tokens/abc', 'alice', 300);
   */
  async putWithTtl(
    key: Bytes,
    value: Bytes,
    ttlSeconds: number,
    options: CallOptions & { readonly prevKv?: boolean } = {},
  ): Promise<PutResult> {
    check({ key, value });
    checkOptions(options, ['prevKv']);
    const { prevKv = false, signal, endpoint } = options;
    const route = { ...(signal && { signal }), ...(endpoint && { endpoint }) };
    const timeoutMs = Number(options.timeoutMs ?? this.#shared.transport.timeoutMs);
    const deadlineMs = performance.now() + timeoutMs;
    const lease = await this.leases.grant(ttlSeconds, { ...route, timeoutMs });
    const remainingMs = deadlineMs - performance.now();
    const call = {
      ...route,
      timeoutMs: remainingMs,
      retry: 'once',
      attempts: newAttempts(),
    } as const;
    const calls = this.#scope.namespace ?? this.#shared.transport;
    try {
      const request = putRequest(key, value, { lease, prevKv });
      return putResult(await calls.unary(KVService.put, request, call));
    } catch (error) {
      // After any other failure the put may have been applied, and revoking would delete the key.
      if (wasRefused(error, call))
        await this.leases.revoke(lease, { timeoutMs: CLEAN_UP_MS }).catch(() => undefined);
      throw error;
    }
  }

  /**
   * Waits for a lock, runs `work`, and releases the lock however `work` ends. The lock has a
   * session of its own. `timeoutMs` is one deadline for opening that session and for the wait, and
   * does not limit `work`. `signal` is also passed on to `work`. The call waits up to a second for
   * the release, which then continues in the background.
   * @example await client.withLock('locks/report', ({ signal }) => buildReport({ signal }));
   * @throws what `work` or `Mutex.lock` throws
   */
  async withLock<T>(
    name: string,
    work: (lock: LockGuard) => T | Promise<T>,
    options: SessionOptions = {},
  ): Promise<T> {
    check({ name, work });
    checkOptions(options, ['ttl']);
    const { ttl: _ttl, ...wait } = options;
    const deadlineMs = performance.now() + Number(options.timeoutMs ?? Infinity);
    const session = await this.session(options);
    try {
      const timeoutMs = Math.max(deadlineMs - performance.now(), 0);
      // A failed wait's clean-up is not awaited, because the revocation deletes its key too.
      const held = await within({ ...wait, timeoutMs }, undefined, (signal) =>
        unlessAborted(new Mutex(session, name).lock({ ...wait, signal }), signal),
      );
      const { key, revision } = held;
      return await within({ signal: held.signal }, options.signal, async (signal) =>
        work({ key, revision, signal, isHeld: () => held.isHeld() }),
      );
    } finally {
      // A failure here must not hide the outcome of `work`. The lease then expires with the lock.
      const closed = session.close();
      await within({ timeoutMs: CLEAN_UP_MS }, undefined, (late) =>
        unlessAborted(closed, late),
      ).catch(() => undefined);
    }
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
