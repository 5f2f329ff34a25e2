// Client options and per-call options.
import type { ChannelOptions } from '@grpc/grpc-js';

/** PEM-encoded certificates. See the fields with the same names in TlsOptions. */
export interface TlsPem {
  readonly ca?: Uint8Array;
  readonly cert?: Uint8Array;
  readonly key?: Uint8Array;
}

/**
 * PEM-encoded certificates. For each one, pass either a path or the bytes. Files are reloaded for
 * new connections when they change, so a client that uses paths or `load` keeps working when its
 * certificate or the CA is renewed.
 */
export interface TlsOptions {
  /**
   * Called for each new connection, instead of using files or bytes, to load certificates that are
   * stored elsewhere. If it throws or returns a mismatched certificate and key, the previous
   * certificates remain in use.
   */
  readonly load?: () => TlsPem;
  /**
   * CA bundle used to verify servers. If neither this nor `ca` is set, the system's CAs are used.
   */
  readonly caFile?: string;
  readonly ca?: Uint8Array;
  /** The client certificate chain, for servers with `--client-cert-auth`. */
  readonly certFile?: string;
  readonly cert?: Uint8Array;
  /** The private key of the client certificate. */
  readonly keyFile?: string;
  readonly key?: Uint8Array;
  /** The name to verify in server certificates, if it differs from the endpoint's host. */
  readonly serverName?: string;
  /**
   * Skips server certificate verification, which lets a man in the middle read and modify all
   * traffic. Use only for testing.
   */
  readonly insecureSkipVerify?: boolean;
}

/**
 * Credentials for clusters with authentication enabled, when no certificate identifies the user.
 */
export interface Login {
  /**
   * The user name. The client logs in with it and `password`, and logs in again when the token
   * becomes invalid.
   */
  readonly user?: string;
  readonly password?: string;
  /** A token to send unchanged, instead of a user name and password. */
  readonly token?: string;
}

/** Endpoints, credentials and timeouts of a client. */
export interface ClientOptions extends Login {
  /**
   * Client URLs of one or more members: `https://10.0.0.1:2379`, `http://…`, `unixs://path`, or
   * `host:port` and `unix://path`, which use TLS if `tls` is set. Calls are distributed round-robin
   * and skip unreachable endpoints.
   */
  readonly endpoints: readonly string[];
  readonly tls?: TlsOptions;
  /** Total timeout of a call in milliseconds, including connecting and retries. Default: 10,000. */
  readonly timeoutMs?: number;
  /**
   * Interval in milliseconds between keepalive pings on an idle connection with open calls. Servers
   * reject values below 5,000. Default: 10,000.
   */
  readonly keepAliveTimeMs?: number;
  /**
   * A connection is dropped if a ping gets no response within this many milliseconds. Default:
   * 5,000.
   */
  readonly keepAliveTimeoutMs?: number;
  /**
   * Interval in milliseconds at which the endpoints are replaced with the members' client URLs
   * (etcd: AutoSyncInterval). This follows membership changes and switches between HTTP and HTTPS.
   * Disabled by default.
   */
  readonly syncIntervalMs?: number;
  /**
   * While a call is waiting, a connection attempt is restarted after this many milliseconds.
   * Default: 3,000.
   */
  readonly connectTimeoutMs?: number;
  /** Maximum delay between connection attempts in milliseconds. Default: 2,000. */
  readonly maxReconnectDelayMs?: number;
  /** Additional grpc-js channel options, which override the client's own. */
  readonly channelOptions?: Partial<ChannelOptions>;
  /**
   * Returns the HTTP proxy through which to reach `host:port`. By default, connections are direct.
   */
  readonly proxyFor?: (address: string) => URL | undefined;
}

/** Options that every call accepts. */
export interface CallOptions {
  /** Timeout in milliseconds, overriding the client's `timeoutMs`. `Infinity` disables it. */
  readonly timeoutMs?: number;
  /** Cancels the call, which rejects with the signal's reason. A write may still be applied. */
  readonly signal?: AbortSignal;
  /** Sends the call only to this endpoint, which need not be in ClientOptions.endpoints. */
  readonly endpoint?: string;
}

export const CLIENT_OPTIONS = [
  'endpoints',
  'tls',
  'user',
  'password',
  'token',
  'channelOptions',
  'proxyFor',
  'keepAliveTimeMs',
  'keepAliveTimeoutMs',
  'syncIntervalMs',
  'connectTimeoutMs',
  'maxReconnectDelayMs',
];
export const TLS_OPTIONS = [
  'load',
  'caFile',
  'ca',
  'certFile',
  'cert',
  'keyFile',
  'key',
  'serverName',
  'insecureSkipVerify',
];

export const DEFAULT_TIMEOUT_MS = 10_000;
const FIRST_RECONNECT_DELAY_MS = 50;

/** With grpc-js's window, a connection receives at most 64 KiB per round trip. */
const FLOW_WINDOW_BYTES = 4 * 1024 * 1024;

export function channelOptions(options: ClientOptions): Partial<ChannelOptions> {
  return {
    'grpc.keepalive_time_ms': options.keepAliveTimeMs ?? 10_000,
    'grpc.keepalive_timeout_ms': options.keepAliveTimeoutMs ?? 5_000,
    'grpc.initial_reconnect_backoff_ms': FIRST_RECONNECT_DELAY_MS,
    'grpc.max_reconnect_backoff_ms': options.maxReconnectDelayMs ?? 2_000,
    'grpc.max_receive_message_length': -1,
    'grpc.max_send_message_length': -1,
    'grpc-node.flow_control_window': FLOW_WINDOW_BYTES,
    // Keeps one client's broken connections from affecting another client.
    'grpc.use_local_subchannel_pool': 1,
    'grpc.enable_http_proxy': 0,
    'grpc.enable_channelz': 0,
    ...options.channelOptions,
  };
}
