// Options and callbacks of the peer transport.
import type { X509Certificate } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { LookupFunction } from 'node:net';
import type tls from 'node:tls';
import type { ClusterId, MemberId } from '../../foundation/base/ids.ts';
import type { Logger } from '../../foundation/base/logger.ts';
import type { Clock } from '../../foundation/base/world.ts';
import type { Message } from '../../foundation/wire/gen/raft.ts';
import type { Lane } from './routing/packets.ts';

/**
 * Callbacks into the member that owns the transport. They are never called synchronously from
 * `PeerTransport.transmit`.
 */
export interface PeerHandlers {
  /**
   * Receives all raft messages from one network read, in order and from one sender. Their byte
   * fields are views into buffers that are never reused.
   */
  process(messages: readonly Message[], from: MemberId, lane: Lane): void;
  /** Bytes of a large message have arrived on a stream, and more must follow. */
  processPart?(from: MemberId): void;
  /** A member that has not been removed has sent a request with this cluster's ID. */
  called?(from: MemberId, urls: readonly string[]): void;
  /**
   * True if the sender has this cluster's ID, but belongs to the cluster that this one replaced.
   * @param declarations undefined if the sender reports none
   */
  isFormerMember?(from: MemberId, declarations: readonly string[] | undefined): boolean;
  /** True if the member has been permanently removed from the cluster. */
  isIdRemoved(id: MemberId): boolean;
  /**
   * A message to `id` was lost (raft's MsgUnreachable). Called at most once per event-loop
   * iteration.
   */
  reportUnreachable(id: MemberId): void;
  /**
   * The peer's process seems to be gone: its stream closed, and the next dial was refused, reset or
   * closed before any response. This is only a hint, because a proxy can do the same.
   */
  peerDown?(id: MemberId): void;
  /** A forwarded proposal (MsgProp) was definitely not sent, so it is safe to propose it again. */
  proposalUnsent?(message: Message): void;
  /** The outcome of one sendSnapshot (raft's MsgSnapStatus). */
  reportSnapshot(id: MemberId, ok: boolean): void;
  /**
   * Durably saves the database of the snapshot at `index`. The raft message is processed after this
   * resolves. It must read all of `database` or reject.
   */
  saveDatabaseSnapshot(
    from: MemberId,
    database: AsyncIterable<Uint8Array>,
    index: number,
  ): Promise<unknown>;
  /**
   * A peer reported that this member has been removed from the cluster, so it must stop. Called
   * once.
   */
  selfRemoved?(): void;
}

/**
 * TLS settings. Contexts are requested for each new connection, so reloaded certificates take
 * effect.
 */
export interface PeerTls {
  /**
   * Options for outgoing connections: `secureContext`, and optionally `rejectUnauthorized` and
   * `servername`.
   */
  clientOptions(): tls.ConnectionOptions;
  serverContext(): tls.SecureContext;
  /**
   * What the listener currently accepts, overriding its URL scheme. With 'both', the first byte
   * distinguishes TLS from plaintext.
   */
  accepts?(): 'plain' | 'both' | 'tls';
  /**
   * Maps a member's advertised URLs to the URLs to dial, in order of preference. Default:
   * unchanged.
   */
  dialUrls?(urls: readonly string[]): readonly string[];
  /**
   * Called for each connection, dialed or accepted, whose certificate is valid. It may destroy the
   * socket.
   */
  onVerified?(socket: tls.TLSSocket, leaf: X509Certificate): void;
  /** Resolves peer host names. Default: DNS. */
  readonly lookup?: LookupFunction;
  /** Require a valid client certificate from peers. Default: true. */
  readonly requestClientCertificate?: boolean;
  /**
   * Returns an error message if a certificate in the peer's chain has been revoked
   * (--peer-crl-file).
   */
  revocationOf?(shown: X509Certificate): string | undefined;
  /**
   * Do not check the peer's address against the SANs of its certificate
   * (--peer-skip-client-san-verification).
   */
  readonly skipClientSanVerification?: boolean;
  /**
   * Accept only server and client certificates with one of these common names
   * (--peer-cert-allowed-cn).
   */
  readonly allowedCommonName?: readonly string[];
  /**
   * Accept only certificates that are valid for one of these hosts (--peer-cert-allowed-hostname).
   */
  readonly allowedHostname?: readonly string[];
}

/** Hooks for etcd's peer metrics. */
export interface PeerMetrics {
  sentBytes?(to: MemberId, bytes: number): void;
  receivedBytes?(from: MemberId, bytes: number): void;
  sentFailure?(to: MemberId): void;
  receivedFailure?(from: string): void;
  /** The peer became active or inactive. */
  peerActive?(remote: MemberId, active: boolean): void;
  roundTripSeconds?(to: MemberId, seconds: number): void;
  snapshotSend?(to: MemberId, outcome: SnapshotOutcome, seconds: number): void;
  snapshotReceive?(from: MemberId, outcome: SnapshotOutcome, seconds: number): void;
}
export type SnapshotOutcome = 'started' | 'success' | 'failure';

/** What an outgoing connection needs. */
export type DialTls = Pick<
  PeerTls,
  'clientOptions' | 'onVerified' | 'lookup' | 'allowedCommonName' | 'allowedHostname'
>;

export type PeerRoute = (request: IncomingMessage, response: ServerResponse) => void;

export interface PeerTransportOptions {
  readonly memberId: MemberId;
  readonly clusterId: ClusterId;
  /** This member's current advertised peer URLs. */
  readonly urls: () => readonly string[];
  readonly tls?: PeerTls | undefined;
  readonly handlers: PeerHandlers;
  readonly logger: Logger;
  readonly clock: Clock;
  /** The etcd version that this member reports, as `major.minor.patch`. */
  readonly serverVersion: string;
  /**
   * Additional routes on the peer port. A path that ends in `/` matches its whole subtree, as in
   * Go's ServeMux.
   */
  readonly routes?: Readonly<Record<string, PeerRoute>>;
  readonly metrics?: PeerMetrics;
  /** Default: 2 s. etcd uses 1 s plus the election timeout. */
  readonly dialTimeoutMs?: number;
  /** Sent with each request, for the receiver's `isFormerMember`. */
  readonly declarations?: () => readonly string[];
  /** A stream is dead after receiving nothing for this long. Default: 5 s, as in etcd. */
  readonly linkTimeoutMs?: number;
  /**
   * A stream is closed if its pending writes make no progress for this long. Default:
   * linkTimeoutMs.
   */
  readonly writeTimeoutMs?: number;
}

/** A MsgSnap and the database that goes with it. */
export interface OutgoingSnapshot {
  readonly message: Message;
  /** The iterator's `return` is called if the transfer ends early. */
  readonly database: AsyncIterable<Uint8Array>;
  readonly sizeBytes: number;
}
