// The timeouts and size limits of the peer transport.

/**
 * A connection that is idle or stalled for this long is considered dead. Link heartbeats are sent
 * three times as often.
 */
export const LINK_TIMEOUT_MS = 5_000;
/**
 * The listener closes idle connections after this time, and the client slightly earlier. It must
 * exceed the probe interval, or every probe would need a TLS handshake.
 */
export const IDLE_CONNECTION_TIMEOUT_MS = 30_000;
/** Minimum time between dial attempts for one stream. */
export const DIAL_INTERVAL_MS = 100;
/** Time between attempts to move a working stream to the peer's preferred URL. */
export const REPLACE_INTERVAL_MS = 1_000;
/** etcd uses 1 s plus the election timeout. */
export const DIAL_TIMEOUT_MS = 2_000;
export const TLS_HANDSHAKE_TIMEOUT_MS = 10_000;
/** Time allowed for receiving a request's headers. */
export const HEADERS_TIMEOUT_MS = 10_000;

/** Maximum number of messages that wait for one connection. */
export const QUEUE_LENGTH = 4_096;
/** Maximum size of their entries. It exceeds the 32 MiB of appends that a leader has in flight. */
export const QUEUE_BYTES = 48 * 1024 * 1024;
/** A stream stops writing while its socket buffers more than this. */
export const SOCKET_HIGH_WATER_BYTES = 2 * 1024 * 1024;
/** Soft limit on one write, so that a long queue does not become one huge buffer. */
export const BATCH_BYTES = 512 * 1024;

/** Maximum announced size of a message or entry on a stream. */
export const FRAME_LIMIT_BYTES = 512 * 1024 * 1024;
/** Maximum size of the raft message in a POST request. */
export const ENVELOPE_LIMIT_BYTES = 64 * 1024 * 1024;
/** Responses to raft and probe requests are short. */
export const RESPONSE_LIMIT_BYTES = 64 * 1024;

export const MAX_INCOMING_SNAPSHOTS = 16;
/** A snapshot transfer fails after making no progress for this long. */
export const SNAPSHOT_STALL_TIMEOUT_MS = 30_000;
/** The receiver syncs the whole database to disk before it responds. */
export const SNAPSHOT_RESPONSE_TIMEOUT_MS = 600_000;

export const PROBE_INTERVAL_MS = 15_000;

/** The oldest cluster version etcd 3.7 can join. */
export const MIN_CLUSTER_VERSION = '3.0.0';
