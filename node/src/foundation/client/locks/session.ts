// A session is a lease that represents a live client. Locks and elections build on it.
import { checkOptions } from '../arguments.ts';
import type { Client } from '../client.ts';
import { unlessExpired, type Lease } from '../lease.ts';
import type { CallOptions } from '../options.ts';
import { WaitQueues } from './wait-queues.ts';

const DEFAULT_TTL_SECONDS = 60;

export interface SessionOptions extends CallOptions {
  /** The session expires if it is not renewed for this many seconds. Default: 60. */
  readonly ttl?: number;
}

/**
 * A session lasts until it is closed, its lease is lost, or a restore gives the cluster a new ID.
 * It continues through a planned move to a standby. Its keys are deleted with it.
 * @example await using session = await client.session(); // closed at the end of the block
 */
export class Session implements AsyncDisposable {
  readonly client: Client;
  readonly lease: Lease;
  /** @internal Used only by locks and elections. */
  readonly queues: WaitQueues;

  private constructor(client: Client, lease: Lease) {
    this.client = client;
    this.lease = lease;
    this.queues = new WaitQueues(client, lease);
  }

  static async open(client: Client, options: SessionOptions = {}): Promise<Session> {
    checkOptions(options, ['ttl']);
    const lease = await client.leases.hold(options.ttl ?? DEFAULT_TTL_SECONDS, options);
    lease.endAtRestore();
    return new Session(client, lease);
  }

  /** Aborted when the session ends. Any work protected by its locks or elections must then stop. */
  get signal(): AbortSignal {
    return this.lease.signal;
  }

  /** Ends the session, releasing its locks and candidacies. It may have ended already. */
  async close(options?: CallOptions): Promise<void> {
    await this.lease.revoke(options).catch(unlessExpired);
  }

  /** Closes the session, unless it has already ended. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.lease[Symbol.asyncDispose]();
  }
}
