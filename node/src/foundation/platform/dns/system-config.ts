// The machine's name resolution settings: resolv.conf(5), hosts(5) and nsswitch.conf(5).
import { statSync } from 'node:fs';
import { isIP } from 'node:net';
import { hostname } from 'node:os';
import { canonicalIp } from '../ip-address.ts';
import { readTextSync } from '../open-file.ts';

export interface ResolvConf {
  readonly search: readonly string[];
  readonly ndots: number;
  readonly timeoutMs: number;
  readonly attempts: number;
}

export interface HostsEntry {
  readonly address: string;
  /** The canonical name, then the aliases. */
  readonly names: readonly string[];
}

/**
 * `system` is getaddrinfo, for sources that only libc supports: mDNS, LDAP and the macOS resolver.
 */
type Source = 'files' | 'dns' | 'system';

export interface DnsConfig extends ResolvConf {
  readonly hosts: readonly HostsEntry[];
  readonly sources: readonly Source[];
  /** Name servers to use instead of those in resolv.conf. */
  readonly servers?: readonly string[];
}

const resolvConf = cached('/etc/resolv.conf', (text) =>
  parseResolvConf(text, process.env, hostname()),
);
const hosts = cached('/etc/hosts', parseHosts);
const sources = cached('/etc/nsswitch.conf', parseSources);

/** The current settings; a file is parsed again when it has changed. */
export function systemDnsConfig(): DnsConfig {
  return {
    ...resolvConf(),
    hosts: hosts(),
    sources: process.platform === 'linux' ? sources() : ['system'],
  };
}

/** The names to query for `name`, in order (Go: net/dnsclient_unix.go, nameList). */
export function searchNames(name: string, { search, ndots }: ResolvConf): string[] {
  if (name.endsWith('.')) return [name.slice(0, -1)];
  const completed = search.map((domain) => `${name}.${domain}`);
  return name.split('.').length > ndots ? [name, ...completed] : [...completed, name];
}

export function parseResolvConf(
  text: string,
  environment: Readonly<Record<string, string | undefined>>,
  ownName: string,
): ResolvConf {
  const { LOCALDOMAIN, RES_OPTIONS = '' } = environment;
  const overrides = `options ${RES_OPTIONS}\n${LOCALDOMAIN ? `search ${LOCALDOMAIN}` : ''}`;
  let search = [ownName.split('.').slice(1).join('.')];
  const options: string[] = [];
  for (const [keyword, ...values] of fieldsOf(`${text}\n${overrides}`)) {
    if (keyword === 'search' || keyword === 'domain') search = values;
    if (keyword === 'options') options.push(...values);
  }
  const option = (name: string, fallback: number, min: number, max: number): number => {
    const value = Number(options.findLast((each) => each.startsWith(`${name}:`))?.split(':')[1]);
    return Number.isInteger(value) ? Math.min(Math.max(value, min), max) : fallback;
  };
  return {
    search: search.map(withoutRootDot).filter((domain) => domain !== ''),
    ndots: option('ndots', 1, 0, 15),
    timeoutMs: option('timeout', 5, 1, 30) * 1000,
    attempts: option('attempts', 2, 1, 5),
  };
}

export function parseHosts(text: string): HostsEntry[] {
  return fieldsOf(text)
    .filter(([address = '']) => isIP(address) !== 0)
    .map(([address = '', ...names]) => ({
      address: canonicalIp(address),
      names: names.map(withoutRootDot),
    }));
}

/** Other sources are tried last, so that they cannot delay names found in the hosts file or DNS. */
export function parseSources(text: string): Source[] {
  const line = /^\s*hosts\s*:([^#\n]*)/m.exec(text)?.[1] ?? 'files dns';
  const [listed = []] = fieldsOf(line.replaceAll(/\[[^\]]*\]/g, ' '));
  // systemd-resolved serves the hosts file, and DNS at the address in resolv.conf.
  const names = new Set(listed.flatMap((name) => (name === 'resolve' ? ['files', 'dns'] : name)));
  const own = [...names].filter((name) => name === 'files' || name === 'dns');
  const hasOthers = listed.some((name) => name !== 'files' && name !== 'dns');
  return hasOthers || own.length === 0 ? [...own, 'system'] : own;
}

export function withoutRootDot(name: string): string {
  return name.replace(/\.$/, '');
}

function fieldsOf(text: string): string[][] {
  return text.split('\n').map((line) => line.replace(/[#;].*/, '').match(/\S+/g) ?? []);
}

/**
 * Reads synchronously, because the thread pool may be busy with fsync. An unreadable file is
 * treated as empty.
 */
function cached<T>(path: string, parse: (text: string) => T): () => T {
  let last: { readonly stamp: string; readonly value: T } | undefined;
  return () => {
    try {
      const { ino, size, mtimeMs } = statSync(path);
      const stamp = `${ino}:${size}:${mtimeMs}`;
      if (last?.stamp !== stamp) last = { stamp, value: parse(readTextSync(path)) };
      return last.value;
    } catch {
      return parse('');
    }
  };
}
