// Storage and load by prefix and by client. This is a Binnacle extension that etcd does not
// support.
import { UsageRequest, UsageService } from '../wire/gen/usage.ts';
import { checkOptions } from './arguments.ts';
import type { MemberCallOptions } from './maintenance.ts';
import { headerOf, type Header } from './results.ts';
import type { Transport } from './transport.ts';

/** Usage of one key prefix. Sizes are current values; counters start when the member starts. */
export interface PrefixUsage {
  /** Empty for keys without a slash. */
  readonly prefix: Uint8Array;
  readonly keys: number;
  /**
   * Size of the latest revisions. `historyBytes` is the size of older revisions that have not been
   * compacted.
   */
  readonly liveBytes: number;
  readonly historyBytes: number;
  /** Number of keys put or deleted. Every member counts all writes in the cluster. */
  readonly writes: number;
  /** This and the following fields count only this member's clients. */
  readonly reads: number;
  readonly watchers: number;
  readonly events: number;
  readonly leaseRenewals: number;
}

/** Usage of all connections from one address with the same user and certificate. */
export interface ClientUsage {
  /** Empty if authentication is disabled. */
  readonly user: string;
  /** The certificate's common name, or empty if there is no certificate. */
  readonly certificate: string;
  readonly address: string;
  readonly requests: number;
  readonly receivedBytes: number;
  readonly sentBytes: number;
  /** Sampled CPU time spent on this client's requests, in microseconds. */
  readonly cpuMicros: number;
  /** Memory that the member currently holds for this client. */
  readonly heldBytes: number;
  readonly watchers: number;
}

export interface UsageResult {
  readonly header: Header;
  /** The period that the counters cover. */
  readonly countedMs: number;
  /** Number of key segments in a prefix (--usage-depth), or 0 if prefixes are not tracked. */
  readonly depth: number;
  /** Largest first. */
  readonly prefixes: readonly PrefixUsage[];
  /** The total of all unlisted prefixes. */
  readonly other: PrefixUsage | undefined;
  /** Busiest first. */
  readonly clients: readonly ClientUsage[];
  readonly otherClients: ClientUsage | undefined;
}

export interface UsageOptions extends MemberCallOptions {
  /** Maximum number of prefixes and clients. The default, 0, returns all that the member tracks. */
  readonly limit?: number;
}

/** The Usage service. */
export class UsageClient {
  readonly #transport: Transport;

  /** @internal */
  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /**
   * Returns the usage counters of the member at this client URL. With authentication enabled, only
   * root can call it.
   * @throws StatusError Unimplemented if the member runs etcd
   */
  async report(endpoint: string, options: UsageOptions = {}): Promise<UsageResult> {
    checkOptions(options);
    const request = UsageRequest.create({ limit: options.limit ?? 0 });
    const call = { ...options, endpoint, retry: 'repeatable' } as const;
    const response = await this.#transport.unary(UsageService.report, request, call);
    return { ...response, header: headerOf(response.header) };
  }
}
