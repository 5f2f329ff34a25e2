// Compares URLs, resolving host names to addresses if necessary (etcd: URLStringsEqual in
// pkg/netutil).
import { isIPv6 } from 'node:net';
import { resolver } from '../../foundation/platform/dns/resolver.ts';

/** Resolves a host to one address, or rejects with the DNS error. */
export type FindAddress = (host: string) => Promise<string>;

export const findAddress: FindAddress = async (host) => {
  const [first] = await resolver.addresses(host);
  return first?.address ?? host;
};

export function areSameUrls(some: readonly string[], others: readonly string[]): boolean {
  return keyOf(some) === keyOf(others);
}

/** Whether the URLs are equal, either literally or after resolving their hosts. */
export async function resolveToSameUrls(
  some: readonly string[],
  others: readonly string[],
  find: FindAddress,
): Promise<boolean> {
  if (some.length !== others.length) return false;
  if (areSameUrls(some, others)) return true;
  const [here, there] = await Promise.all([
    Promise.all(some.map((url) => withAddress(url, find))),
    Promise.all(others.map((url) => withAddress(url, find))),
  ]);
  return areSameUrls(here, there);
}

/**
 * Replaces the URL's host name with its address. `localhost` and unresolvable names are left
 * unchanged.
 */
export async function withAddress(url: string, find: FindAddress): Promise<string> {
  const parsed = URL.parse(url);
  if (parsed === null || !/^https?:$/.test(parsed.protocol)) return url;
  if (parsed.hostname === 'localhost') return url;
  try {
    const address = await find(parsed.hostname.replace(/^\[|\]$/g, ''));
    parsed.hostname = isIPv6(address) ? `[${address}]` : address;
  } catch {
    // Compare the unresolved name instead.
  }
  return parsed.href.replace(/\/$/, '');
}

function keyOf(urls: readonly string[]): string {
  return urls
    .map((url) => url.replace(/\/$/, ''))
    .sort()
    .join(' ');
}
