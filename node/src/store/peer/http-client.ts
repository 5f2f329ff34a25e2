// HTTP exchanges with peer and probe ports. route-client.ts builds the requests.
import type { Agent, ClientRequest, ClientRequestArgs } from 'node:http';
import https from 'node:https';
import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { codeOf } from '../../foundation/base/index.ts';
import { http, readBody, responseTo } from '../../foundation/platform/http.ts';
import {
  RESPONSE_LIMIT_BYTES,
  DIAL_TIMEOUT_MS,
  IDLE_CONNECTION_TIMEOUT_MS,
  LINK_TIMEOUT_MS,
} from './limits.ts';
import { connectTo } from './connect.ts';
import { destinationOf } from './destination.ts';
import type { DialTls } from './options.ts';

/** Keeps peer connections open between requests. */
export interface PeerAgent {
  readonly plain: Agent;
  readonly secure: https.Agent;
  close(): void;
}

/** Close idle connections before the server does. */
const IDLE_MS = IDLE_CONNECTION_TIMEOUT_MS - 5_000;
const MAX_SOCKETS_PER_MEMBER = 64;

export function createPeerAgent(
  tls: DialTls | undefined,
  dialTimeoutMs = DIAL_TIMEOUT_MS,
): PeerAgent {
  const options = { keepAlive: true, maxSockets: MAX_SOCKETS_PER_MEMBER, timeout: IDLE_MS };
  const plain = new http.Agent(options);
  const secure = new https.Agent(options);
  for (const agent of [plain, secure]) {
    agent.createConnection = ({ host, port, socketPath }: ClientRequestArgs) => {
      const place = {
        host: host ?? 'localhost',
        port: Number(port),
        socketPath: socketPath ?? undefined,
      };
      return connectTo({ ...place, isSecure: agent === secure }, tls, dialTimeoutMs);
    };
  }
  return {
    plain,
    secure,
    close() {
      plain.destroy();
      secure.destroy();
    },
  };
}

export interface PeerRequestOptions {
  readonly headers?: Readonly<Record<string, string>>;
  /** Covers the whole exchange. Default: 5 s. */
  readonly timeoutMs?: number;
  /** A larger response is an error. Default: 64 KiB. */
  readonly maxBodyBytes?: number | undefined;
  readonly signal?: AbortSignal;
  /**
   * The request must be delivered at most once, so it uses its own connection and is never retried.
   */
  readonly isOnce?: boolean | undefined;
  /** False to fail instead of retrying when a reused connection turns out to be closed. */
  readonly mayRetry?: boolean;
  /** Also sent with a GET request, as etcd's /members/hashkv expects. */
  readonly body?: Uint8Array;
  /** Opens a body that is too large for memory. The timeout restarts whenever a part is sent. */
  readonly upload?: () => Readable;
}

export interface PeerResponse {
  readonly status: number;
  /** Names are lowercase. */
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  readonly body: Uint8Array;
}

/** Resolves for any HTTP status. Rejects unless the complete response arrives in time. */
export async function exchange(
  agent: PeerAgent,
  method: string,
  url: string,
  path: string,
  options: PeerRequestOptions,
): Promise<PeerResponse> {
  for (let again = 0; ; again++) {
    const request = openRequest(method, url, path, options.headers ?? {}, agent, options.isOnce);
    try {
      return await finish(request, options);
    } catch (error) {
      // Retry if the server had already closed a reused connection.
      const isClosed = codeOf(error) === 'ECONNRESET' || codeOf(error) === 'EPIPE';
      if (!request.reusedSocket || again >= 2 || !isClosed || options.mayRetry === false)
        throw error;
    }
  }
}

/**
 * Starts a request; the caller writes the body and ends it. With `isOnce` it uses a new connection.
 */
export function openRequest(
  method: string,
  url: string,
  path: string,
  headers: Readonly<Record<string, string>>,
  agent: PeerAgent,
  isOnce = false,
): ClientRequest {
  const { isSecure, ...place } = destinationOf(new URL(url));
  const own = isSecure ? agent.secure : agent.plain;
  const how = isOnce ? { createConnection: own.createConnection } : { agent: own };
  const options = { ...place, method, path, headers: { ...headers }, ...how };
  return isSecure ? https.request(options) : http.request(options);
}

async function finish(request: ClientRequest, options: PeerRequestOptions): Promise<PeerResponse> {
  const timeoutMs = options.timeoutMs ?? LINK_TIMEOUT_MS;
  const abort = (reason: Error): void => void request.destroy(reason);
  const timer = setTimeout(
    () => abort(new Error(`request timed out after ${timeoutMs} ms`)),
    timeoutMs,
  );
  const onAbort = (): void => abort(new Error('request canceled'));
  options.signal?.addEventListener('abort', onAbort);
  if (options.signal?.aborted === true) onAbort();
  try {
    const responded = responseTo(request);
    writeBody(request, options, () => timer.refresh());
    const response = await responded;
    const content = await readBody(response, options.maxBodyBytes ?? RESPONSE_LIMIT_BYTES);
    return { status: response.statusCode ?? 0, headers: response.headers, body: content };
  } finally {
    clearTimeout(timer);
    options.signal?.removeEventListener('abort', onAbort);
  }
}

function writeBody(
  request: ClientRequest,
  options: PeerRequestOptions,
  onProgress: () => void,
): void {
  const { body, upload } = options;
  if (upload !== undefined) {
    // A member can reject the request before reading the body. Its response is more useful than
    // the broken pipe error.
    pipeline(upload(), request).catch(() => {});
    request.on('drain', onProgress);
    return;
  }
  // Node does not frame a GET body automatically, so the server would parse it as the next request.
  if (body !== undefined) request.setHeader('Content-Length', body.length);
  request.end(body);
}
