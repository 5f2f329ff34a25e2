// Resolves a peer or client listen URL to the address that Go's net.Listen would bind.
import { resolver } from '../../foundation/platform/dns/resolver.ts';
import { destinationOf } from './destination.ts';

export interface ListenAddress {
  /** Undefined means all interfaces, including IPv6 where available. */
  readonly host?: string;
  /** 0 selects a free port. */
  readonly port: number;
}

/** Resolves to at least one address, or rejects. */
type FindAddresses = (
  host: string,
) => Promise<readonly { readonly address: string; readonly family: number }[]>;

const findAddresses: FindAddresses = (host) => resolver.addresses(host);

/**
 * 0.0.0.0 includes IPv6, and a host name binds a single address, preferring IPv4 (Go:
 * net/ipsock_posix.go, favoriteAddrFamily; net/dial.go, ListenConfig.Listen). The port defaults to
 * that of the scheme. Rejects with the DNS error if the name does not resolve.
 */
export async function listenAddress(url: URL, find = findAddresses): Promise<ListenAddress> {
  const { host, port } = destinationOf(url);
  if (host === '0.0.0.0') return { port };
  const found = await find(host);
  const chosen = found.find(({ family }) => family === 4) ?? found[0];
  return { host: chosen?.address ?? host, port };
}
