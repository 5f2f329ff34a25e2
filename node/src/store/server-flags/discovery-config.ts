// Parses the v3 discovery flags, which let the members of a new cluster find each other.
import type { Logger } from '../../foundation/base/index.ts';
import type { FlagReader } from './flag-reader.ts';
import { ConfigError } from './flag-values.ts';

export type DiscoveryConfig = Readonly<NonNullable<ReturnType<typeof discoveryConfig>>>;

/**
 * Returns undefined if discovery is not configured.
 * @throws ConfigError if only one of the token and the endpoints is set
 */
export function discoveryConfig(read: FlagReader) {
  const token = read.text('discovery-token');
  const endpoints = read.list('discovery-endpoints');
  if (token === '' && endpoints.length === 0) return undefined;
  if (token === '' || endpoints.length === 0)
    throw new ConfigError(
      `--discovery-${token === '' ? 'token' : 'endpoints'} is missing; discovery needs --discovery-token as well as --discovery-endpoints`,
    );
  const [, user = '', password = read.text('discovery-password')] =
    /^([^:]*)(?::(.*))?$/s.exec(read.text('discovery-user')) ?? [];
  return {
    /** Shared by all members. Also replaces --initial-cluster-token. */
    token,
    /** Client URLs of the existing cluster that serves as the discovery service. */
    endpoints,
    user,
    password,
    // As in etcd's client, the transport is insecure by default, and setting a certificate enables
    // TLS.
    isPlain:
      read.bool('discovery-insecure-transport') &&
      read.text('discovery-cacert') + read.text('discovery-cert') === '',
    skipVerify: read.bool('discovery-insecure-skip-tls-verify'),
    caFile: read.text('discovery-cacert'),
    certFile: read.text('discovery-cert'),
    keyFile: read.text('discovery-key'),
    connectTimeoutMs: read.duration('discovery-dial-timeout'),
    requestTimeoutMs: read.duration('discovery-request-timeout'),
  };
}

/**
 * Registers a member under the token and returns all members as `name=url,…`. `self` is this
 * member's entry.
 */
export type Discover = (
  config: DiscoveryConfig,
  member: { readonly id: string; readonly self: string },
  logger: Logger,
) => Promise<string>;
