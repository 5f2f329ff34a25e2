// Makes grpc-js resolve endpoints with NameResolver, so that a slow name does not delay the other
// endpoints.
import { experimental, Metadata, status, type ChannelOptions } from '@grpc/grpc-js';
import { messageOf } from '../base/thrown.ts';
import type { NameResolver } from '../platform/dns/resolver.ts';

const SCHEME = 'binnacle-dns';
const RESOLVER_OPTION = 'binnacle.name_resolver';
/** grpc-js requests a new resolution after every failed connection attempt. */
const MIN_INTERVAL_MS = 1_000;

/** Returns the target and options for a channel to `host:port`. */
export function resolvedBy(
  names: NameResolver,
  hostPort: string,
  proxy?: URL,
): { target: string; options: ChannelOptions } {
  experimental.registerResolver(SCHEME, ChannelResolver);
  const direct = { target: `${SCHEME}:${hostPort}`, options: { [RESOLVER_OPTION]: names } };
  if (proxy === undefined) return direct;
  const login = decodeURIComponent(`${proxy.username}:${proxy.password}`);
  const options = {
    ...direct.options,
    'grpc.default_authority': hostPort,
    'grpc.http_connect_target': direct.target,
    ...(proxy.username !== '' && { 'grpc.http_connect_creds': login }),
  };
  const port = proxy.port || (proxy.protocol === 'https:' ? 443 : 80);
  return { target: `${SCHEME}:${proxy.hostname}:${port}`, options };
}

class ChannelResolver implements experimental.Resolver {
  readonly #target: string;
  readonly #listener: experimental.ResolverListener;
  readonly #names: NameResolver;
  /** Set from the start of a lookup until the next one may start. */
  #round: { isRepeated: boolean } | undefined;

  constructor(
    target: experimental.GrpcUri,
    listener: experimental.ResolverListener,
    options: ChannelOptions,
  ) {
    this.#target = target.path;
    this.#listener = listener;
    this.#names = options[RESOLVER_OPTION] as NameResolver; // set by resolvedBy
  }

  static getDefaultAuthority(target: experimental.GrpcUri): string {
    return target.path;
  }

  updateResolution(): void {
    if (this.#round === undefined) void this.#resolve();
    else this.#round.isRepeated = true;
  }

  /** An idle channel calls this too, and resolves again later. */
  destroy(): void {
    this.#round = undefined;
  }

  async #resolve(): Promise<void> {
    const round = { isRepeated: false };
    this.#round = round;
    const result = await this.#lookUp();
    if (this.#round !== round) return;
    round.isRepeated = !result.ok;
    this.#listener(result, {}, null, '');
    setTimeout(() => {
      if (this.#round !== round) return;
      this.#round = undefined;
      if (round.isRepeated) this.updateResolution();
    }, MIN_INTERVAL_MS).unref();
  }

  async #lookUp(): Promise<Parameters<experimental.ResolverListener>[0]> {
    const { host = '', port = 0 } = experimental.splitHostPort(this.#target) ?? {};
    try {
      const found = await this.#names.addresses(host);
      return {
        ok: true,
        value: found.map(({ address }) => ({ addresses: [{ host: address, port }] })),
      };
    } catch (error) {
      // retry.ts matches this prefix, because a call that fails this way was never sent.
      const details = `Name resolution failed: ${messageOf(error)}`;
      return { ok: false, error: { code: status.UNAVAILABLE, details, metadata: new Metadata() } };
    }
  }
}
