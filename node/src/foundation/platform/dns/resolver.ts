// Resolves names like Go's resolver, which etcd uses: the hosts file, then DNS with the search
// list. Node.js's own lookup runs getaddrinfo on at most two threads and cannot be canceled, so one
// slow name delays all others. These queries run on the event loop.
import type { LookupAddress, SrvRecord } from 'node:dns';
import { lookup, lookupService, Resolver } from 'node:dns/promises';
import { isIP, type LookupFunction } from 'node:net';
import { asError, codeOf } from '../../base/thrown.ts';
import { canonicalIp } from '../ip-address.ts';
import { searchNames, systemDnsConfig, withoutRootDot, type DnsConfig } from './system-config.ts';

/** Results are cached this long, so that a lookup that outlasts one dial can serve the next. */
const REUSE_MS = 1_000;
/**
 * How long to wait for IPv6 addresses once IPv4 ones arrive. Some name servers never respond to
 * AAAA queries.
 */
const IPV6_WAIT_MS = 500;
const LOOPBACK = ['127.0.0.1', '::1'];
const NOT_FOUND = ['ENOTFOUND', 'ENODATA', 'EBADNAME'];
/** Responses after which Go and glibc query the next name server, but Node.js gives up. */
const SERVER_FAILED = ['ESERVFAIL', 'EREFUSED', 'ENOTIMP', 'EFORMERR', 'EBADRESP'];

/** Uses Go's message and getaddrinfo's error code. */
class LookupError extends Error {
  readonly code: 'ENOTFOUND' | 'EAI_AGAIN';

  constructor(name: string, failure: unknown) {
    const reason = codeOf(failure) === 'ETIMEOUT' ? 'i/o timeout' : `DNS error ${codeOf(failure)}`;
    super(`lookup ${name}: ${failure === undefined ? 'no such host' : reason}`);
    this.name = 'LookupError';
    this.code = failure === undefined ? 'ENOTFOUND' : 'EAI_AGAIN';
  }
}

/** Concurrent lookups of one name share one attempt. */
class SharedLookups {
  readonly #lookups = new Map<string, Promise<string[]>>();

  get(name: string, start: () => Promise<string[]>): Promise<string[]> {
    const running = this.#lookups.get(name);
    if (running !== undefined) return running;
    const started = start();
    this.#lookups.set(name, started);
    const forget = (): void => void this.#lookups.delete(name);
    started.then(() => setTimeout(forget, REUSE_MS).unref(), forget);
    return started;
  }
}

/** Process-wide, like the thread pool, so that one name never occupies more than one thread. */
const systemLookups = new SharedLookups();

export class NameResolver {
  readonly #config: () => DnsConfig;
  readonly #lookups = new SharedLookups();
  readonly #channels = new Set<Resolver>();
  #isClosed = false;

  constructor(config = systemDnsConfig) {
    this.#config = config;
  }

  /** All addresses of `host`, IPv4 first. Rejects if there are none. */
  async addresses(host: string): Promise<LookupAddress[]> {
    const found = isIP(host) ? [host] : await this.#lookups.get(host, () => this.#addresses(host));
    return found
      .map((address) => ({ address, family: isIP(address) }))
      .sort((a, b) => a.family - b.family);
  }

  /** An address's names from the hosts file, or else its PTR records. Rejects if there are none. */
  names(address: string): Promise<string[]> {
    const config = this.#config();
    const ip = canonicalIp(address);
    return this.#lookups.get(ip, () =>
      this.#firstFound(ip, config.sources, async (source) => {
        if (source === 'files')
          return config.hosts.flatMap((entry) => (entry.address === ip ? entry.names : []));
        if (source === 'dns')
          return this.#query(config, (channel) => channel.resolvePtr(reverseName(ip)));
        return systemLookups.get(ip, async () => [(await lookupService(ip, 0)).hostname]);
      }),
    );
  }

  /** Rejects if there are no records. */
  srv(name: string): Promise<SrvRecord[]> {
    const config = this.#config();
    return this.#firstFound(name, searchNames(name, config), (candidate) =>
      this.#query(config, (channel) => channel.resolveSrv(candidate)),
    );
  }

  /** For the `lookup` option of sockets and HTTP requests. */
  readonly lookup: LookupFunction = (host, options, done) => {
    this.addresses(host).then(
      (found) => {
        if (options.all === true) done(null, found);
        else done(null, found[0]?.address ?? '', found[0]?.family);
      },
      (error: unknown) => done(asError(error), []),
    );
  };

  /** Cancels pending queries, which would keep the process alive. */
  close(): void {
    this.#isClosed = true;
    for (const channel of this.#channels) channel.cancel();
  }

  #addresses(host: string): Promise<string[]> {
    const config = this.#config();
    const name = withoutRootDot(host).toLowerCase();
    // Only libc parses 127.1 and 0 as addresses.
    const sources = /^[\d.]+$/.test(host) ? (['system'] as const) : config.sources;
    return this.#firstFound(host, sources, async (source) => {
      if (source === 'dns')
        return this.#firstFound(host, searchNames(host, config), (candidate) =>
          this.#queryAddresses(config, candidate),
        );
      if (source === 'system') return systemLookups.get(host, () => getAddressInfo(host));
      const listed = config.hosts
        .filter(({ names }) => names.some((each) => each.toLowerCase() === name))
        .map(({ address }) => address);
      // RFC 6761, section 6.3.
      return listed.length === 0 && /(^|\.)localhost$/.test(name) ? LOOPBACK : [...new Set(listed)];
    });
  }

  async #queryAddresses(config: DnsConfig, name: string): Promise<string[]> {
    const ipv6Wait = new AbortController();
    let timer: NodeJS.Timeout | undefined;
    const ipv4 = this.#query(config, (channel) => channel.resolve4(name)).then((found) => {
      if (found.length > 0) timer = setTimeout(() => ipv6Wait.abort(), IPV6_WAIT_MS);
      return found;
    });
    const ipv6 = this.#query(config, (channel) => channel.resolve6(name), ipv6Wait.signal);
    const results = await Promise.allSettled([ipv4, ipv6]);
    clearTimeout(timer);
    const found = results.flatMap((result) => (result.status === 'fulfilled' ? result.value : []));
    return found.length > 0 ? found : ipv4;
  }

  /** Tries the candidates in order until one has results. */
  async #firstFound<Candidate, T>(
    name: string,
    candidates: readonly Candidate[],
    attempt: (candidate: Candidate) => Promise<T[]>,
  ): Promise<T[]> {
    let failure: unknown;
    for (const candidate of candidates) {
      if (this.#isClosed) break;
      try {
        const found = await attempt(candidate);
        if (found.length > 0) return found;
      } catch (error) {
        if (!NOT_FOUND.includes(codeOf(error) ?? '')) failure ??= error;
      }
    }
    throw failure instanceof LookupError ? failure : new LookupError(name, failure);
  }

  /**
   * Each query has its own channel, so that it uses the current name servers and can be canceled
   * separately.
   */
  async #query<T>(
    config: DnsConfig,
    query: (channel: Resolver) => Promise<T>,
    signal?: AbortSignal,
  ): Promise<T> {
    const { timeoutMs, attempts, servers } = config;
    const channel = new Resolver({ timeout: timeoutMs, maxTimeout: timeoutMs, tries: attempts });
    if (servers !== undefined) channel.setServers(servers);
    this.#channels.add(channel);
    signal?.addEventListener('abort', () => channel.cancel());
    const all = servers ?? channel.getServers();
    try {
      return await query(channel);
    } catch (error) {
      const isCanceled = this.#isClosed || signal?.aborted === true;
      if (isCanceled || all.length < 2 || !SERVER_FAILED.includes(codeOf(error) ?? '')) throw error;
      return await this.#query({ ...config, servers: all.slice(1) }, query, signal);
    } finally {
      this.#channels.delete(channel);
    }
  }
}

/** The process-wide resolver. */
export const resolver = new NameResolver();

async function getAddressInfo(host: string): Promise<string[]> {
  return (await lookup(host, { all: true })).map(({ address }) => address);
}

/** RFC 1035, section 3.5, and RFC 3596, section 2.5. */
function reverseName(ip: string): string {
  if (isIP(ip) === 4) return `${ip.split('.').toReversed().join('.')}.in-addr.arpa`;
  const [head = '', tail = ''] = ip
    .replace(/%.*/, '')
    .split('::')
    .map((groups) =>
      groups
        .split(':')
        .map((group) => group.padStart(4, '0'))
        .join(''),
    );
  const digits = head + tail.padStart(32 - head.length, '0');
  return `${digits.split('').toReversed().join('.')}.ip6.arpa`;
}
