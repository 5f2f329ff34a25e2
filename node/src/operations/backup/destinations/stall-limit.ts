// Limits the time for which a request makes no progress. The SDKs have no common way to report
// progress, but all of them use node:http, so this watches the sockets of their requests.
import { AsyncLocalStorage } from 'node:async_hooks';
import { subscribe } from 'node:diagnostics_channel';
import type { ClientRequest } from 'node:http';
import { Readable } from 'node:stream';

const SLICE_BYTES = 64 << 10;
/** Checks are counted instead of the time, so that a blocked event loop is not taken for a stall. */
const CHECKS = 10;

export class StallError extends Error {}

/** The open requests of the work that is running. */
const watched = new AsyncLocalStorage<Set<ClientRequest>>();

subscribe('http.client.request.created', (message) => {
  const { request } = message as { request: ClientRequest }; // as Node.js documents the channel
  const requests = watched.getStore();
  if (requests === undefined) return;
  requests.add(request);
  request.once('close', () => requests.delete(request));
});

/**
 * Cancels `work` when its HTTP requests have neither sent nor received a byte for `limitMs`.
 * @throws StallError
 */
export async function unlessStalled<T>(
  limitMs: number,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const requests = new Set<ClientRequest>();
  const aborter = new AbortController();
  const stalled = Promise.withResolvers<never>();
  let lastBytes = 0;
  let quietChecks = 0;
  using _timer = setInterval(() => {
    const bytes = transferredBytes(requests);
    quietChecks = bytes === lastBytes ? quietChecks + 1 : 0;
    lastBytes = bytes;
    if (quietChecks < CHECKS) return;
    const seconds = Math.round(limitMs / 1000);
    stalled.reject(new StallError(`the request timed out after ${seconds} s without progress`));
    aborter.abort();
    // Google's SDK takes no signal.
    for (const request of requests) request.destroy();
  }, limitMs / CHECKS);
  return await Promise.race([stalled.promise, watched.run(requests, work, aborter.signal)]);
}

function transferredBytes(requests: ReadonlySet<ClientRequest>): number {
  let bytes = 0;
  for (const { socket } of requests)
    bytes += (socket?.bytesRead ?? 0) + (socket?.bytesWritten ?? 0);
  return bytes;
}

/** The body of a request. A socket counts one large write at once, which would hide its progress. */
export function inSlices(bytes: Uint8Array): Readable {
  function* slices() {
    for (let at = 0; at < bytes.length; at += SLICE_BYTES)
      yield bytes.subarray(at, at + SLICE_BYTES);
  }
  return Readable.from(slices(), { objectMode: false });
}
