// Renews a lease and returns the full response, including its header.
import { setTimeout } from 'node:timers/promises';
import { EtcdError, isEtcdError } from '../../../foundation/client/index.ts';
import { toClientError } from '../../../foundation/client/errors.ts';
import type { Transport } from '../../../foundation/client/transport.ts';
import { LeaseService, type LeaseKeepAliveResponse } from '../../../foundation/wire/gen/rpc.ts';

const RETRY_MS = 500;

/** @throws EtcdError LeaseNotFound, DeadlineExceeded, or any transport error */
export async function renew(transport: Transport, id: bigint): Promise<LeaseKeepAliveResponse> {
  // The pool's error explains why no member is reachable.
  await transport.pool.ready(Date.now() + transport.timeoutMs);
  const limit = new AbortController();
  const { call } = await transport.openStream(LeaseService.leaseKeepAlive, limit.signal);
  const timer = globalThis.setTimeout(() => call.cancel(), transport.timeoutMs);
  try {
    const response = await new Promise<LeaseKeepAliveResponse>((resolve, reject) => {
      call.on('data', resolve);
      call.on('error', (error) => reject(toClientError(error) as Error));
      call.on('end', () => reject(new EtcdError('Canceled')));
      call.write({ id });
    });
    if (response.ttl <= 0) throw new EtcdError('LeaseNotFound');
    return response;
  } finally {
    clearTimeout(timer);
    call.cancel();
  }
}

/** Renews the lease three times per TTL, until it expires or `signal` is aborted. */
export async function* renewals(
  transport: Transport,
  id: bigint,
  signal: AbortSignal,
): AsyncGenerator<LeaseKeepAliveResponse, void, void> {
  let endsMs = Infinity;
  while (!signal.aborted && performance.now() < endsMs) {
    let pauseMs = RETRY_MS;
    const askedMs = performance.now();
    try {
      const response = await renew(transport, id);
      endsMs = askedMs + response.ttl * 1000;
      pauseMs = (response.ttl * 1000) / 3;
      yield response;
    } catch (error) {
      if (isEtcdError(error, 'LeaseNotFound')) return;
      // Until the first response, the TTL and therefore the retry deadline are unknown.
      if (endsMs === Infinity) throw error;
    }
    await setTimeout(pauseMs, undefined, { signal }).catch(() => undefined);
  }
}
