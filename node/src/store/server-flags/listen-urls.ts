// The addresses that a member listens on.
import type { ServerConfig } from './config.ts';
import { socketPathOf } from './flag-reader.ts';

/**
 * Returns one URL per client address. If `http://` and `https://` share a port, the secure URL is
 * used.
 */
export function clientAddresses({ listenClientUrls }: ServerConfig): readonly string[] {
  const urls = new Map<string, string>();
  for (const url of listenClientUrls)
    if (!urls.has(hostOf(url)) || isSecure(url)) urls.set(hostOf(url), url);
  return [...urls.values()];
}

/** Whether the address of `url` also accepts clients without TLS. */
export function isSharedWithPlain({ listenClientUrls }: ServerConfig, url: string): boolean {
  return listenClientUrls.some((other) => !isSecure(other) && hostOf(other) === hostOf(url));
}

/** `HOST:PORT`, or the path of a socket. */
export const hostOf = (url: string): string => socketPathOf(url) ?? new URL(url).host;

/** All URLs that use the client-facing certificates, including the metrics URLs. */
export function urlsForClients(config: ServerConfig): readonly string[] {
  return [...clientAddresses(config), ...config.listenClientHttpUrls, ...config.listenMetricsUrls];
}

export function allListenUrls(config: ServerConfig): readonly string[] {
  return [...config.listenPeerUrls, ...urlsForClients(config)];
}

export function isSecure(url: string): boolean {
  return url.startsWith('https:') || url.startsWith('unixs:');
}
