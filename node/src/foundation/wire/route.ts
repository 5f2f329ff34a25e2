// The declaration of an HTTP route, which its handler, its callers and the manual share.

export type Method = 'GET' | 'POST' | 'PUT' | 'DELETE';

export interface Route {
  /** A path that ends in a slash also matches everything under it. */
  readonly path: string;
  /** For the manual: what callers append to the path. */
  readonly suffix?: string;
  /** Callers use the first, unless they name another. */
  readonly methods: readonly [Method, ...Method[]];
  /** Other methods reach the handler too, instead of being rejected with 405. */
  readonly passesAnyMethod?: boolean;
  /** The content type of the request body. */
  readonly contentType?: string;
  /** A larger response is an error. Default: 64 KiB. */
  readonly maxResponseBytes?: number;
  /** Sent through other members if the peer cannot be dialed. */
  readonly isRouted?: boolean;
  /** Sent on the Raft streams even if HTTP works, because that costs less. */
  readonly isFrequent?: boolean;
  /** Not idempotent, so it is never resent. */
  readonly isOnce?: boolean;
  /** Requests are recorded in the audit log with this verb. */
  readonly auditVerb?: string;
  /** etcd serves it too. */
  readonly isInEtcd?: boolean;
  /** For the manual. Links are relative to docs/reference. */
  readonly purpose: string;
}
