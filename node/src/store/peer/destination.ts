// Resolves a peer URL to a TCP address or a Unix socket path.

export interface Destination {
  /** The name or address that the certificate must match, without IPv6 brackets. */
  readonly host: string;
  readonly port: number;
  /** Undefined for TCP. */
  readonly socketPath: string | undefined;
  readonly isSecure: boolean;
}

/**
 * A Unix socket file is named `host:port`, ignoring any path (etcd: rafthttp/util.go, NewListener).
 * etcd members cannot use peer URLs without a port; for those, the file is host plus path, as in
 * client URLs.
 */
export function destinationOf({ protocol, host, hostname, port, pathname }: URL): Destination {
  const isSecure = protocol === 'https:' || protocol === 'unixs:';
  const file = port === '' ? `${host}${pathname}` : host;
  return {
    host: hostname.replace(/^\[|\]$/g, ''),
    port: Number(port || (isSecure ? 443 : 80)),
    socketPath: protocol.startsWith('unix') ? file : undefined,
    isSecure,
  };
}
