// Which proxy a request uses, from HTTPS_PROXY, HTTP_PROXY and NO_PROXY. Node's own support reads
// them differently from curl, Go and the AWS CLI: it ignores a proxy without a scheme, and in
// NO_PROXY it matches neither subdomains nor CIDR ranges.
import { BlockList, isIP } from 'node:net';

type Environment = Readonly<Record<string, string | undefined>>;

export interface ProxySetting {
  /** May contain a password. */
  readonly url: URL;
  /** The environment variable that the URL came from. */
  readonly variable: string;
}

export interface RequestTarget {
  /** `http:` or `https:`. */
  readonly protocol: string;
  readonly hostname: string;
  readonly port?: number | undefined;
}

/**
 * @returns undefined for a direct connection
 * @throws Error when the variable that applies is not a valid proxy URL
 */
export function proxyFor(target: RequestTarget, env: Environment): ProxySetting | undefined {
  const isHttps = target.protocol === 'https:';
  const names = isHttps ? ['https_proxy', 'HTTPS_PROXY'] : ['http_proxy', 'HTTP_PROXY'];
  const variable = names.find((name) => env[name]?.trim());
  if (variable === undefined) return undefined;
  const host = normalizeHost(target.hostname);
  const port = target.port ?? (isHttps ? 443 : 80);
  const exceptions = (env['no_proxy'] || env['NO_PROXY'] || '').split(/[\s,]+/);
  if (exceptions.some((entry) => matches(entry, host, port))) return undefined;
  return { url: parseProxyUrl(variable, env[variable]!.trim()), variable };
}

/**
 * gRPC in Go uses HTTPS_PROXY with and without TLS, prefers upper case, and never proxies loopback.
 */
export function grpcProxyFor(address: string, env: Environment): URL | undefined {
  const colon = address.lastIndexOf(':');
  const hostname = address.slice(0, colon);
  const port = Number(address.slice(colon + 1));
  const settings = {
    HTTPS_PROXY: env['HTTPS_PROXY'] || env['https_proxy'],
    NO_PROXY: `localhost,127.0.0.0/8,::1,${env['NO_PROXY'] || env['no_proxy'] || ''}`,
  };
  return proxyFor({ protocol: 'https:', hostname, port }, settings)?.url;
}

function parseProxyUrl(variable: string, value: string): URL {
  const url = URL.parse(value.includes('://') ? value : `http://${value}`);
  // A path is the rest of a password with an unescaped slash.
  if (
    url !== null &&
    /^https?:$/.test(url.protocol) &&
    url.href.endsWith(`${url.host}/`) &&
    url.pathname === '/'
  ) {
    if (isDecodable(`${url.username}:${url.password}`)) return url;
  }
  // The value is not shown, because it may contain a password.
  throw new Error(
    `${variable} is not a valid HTTP or HTTPS proxy URL. Set it to http://[USER:PASSWORD@]HOST:PORT, with special characters percent-encoded, or add the host to NO_PROXY`,
  );
}

function isDecodable(text: string): boolean {
  try {
    decodeURIComponent(text);
    return true;
  } catch {
    return false;
  }
}

/**
 * An entry is `*`, a CIDR range, or an address or domain with an optional port. A domain includes
 * its subdomains.
 */
function matches(entry: string, host: string, port: number): boolean {
  if (entry === '*') return true;
  const range = /^(?<network>[^/]+)\/(?<bits>\d+)$/.exec(entry)?.groups;
  if (range !== undefined) return isInRange(host, range['network']!, Number(range['bits']));
  const withPort = isIP(entry) === 0 ? /^(?<name>.+):(?<port>\d+)$/.exec(entry)?.groups : undefined;
  if (withPort !== undefined && Number(withPort['port']) !== port) return false;
  const name = normalizeHost(withPort?.['name'] ?? entry).replace(/^\*?\./, '');
  if (isIP(host) !== 0) return isInRange(host, name);
  return name !== '' && (host === name || host.endsWith(`.${name}`));
}

/** Without `prefixBits`, the range is the one address. */
function isInRange(address: string, network: string, prefixBits?: number): boolean {
  const version = isIP(network);
  const addressBits = version === 4 ? 32 : 128;
  if (version === 0 || version !== isIP(address) || (prefixBits ?? 0) > addressBits) return false;
  const family = version === 4 ? 'ipv4' : 'ipv6';
  const range = new BlockList();
  range.addSubnet(network, prefixBits ?? addressBits, family);
  return range.check(address, family);
}

const normalizeHost = (host: string): string => host.toLowerCase().replaceAll(/^\[|\]$|\.$/g, '');
