// HTTP transport for the API server, with keep-alive and one deadline per request.
import type { Agent as PlainAgent } from 'node:http';
import { Agent } from 'node:https';
import { finished } from 'node:stream/promises';
import { messageOf } from '../../foundation/base/index.ts';
import {
  BodyTooLargeError,
  http,
  readText,
  requestTo,
  responseTo,
} from '../../foundation/platform/http.ts';
import type { ApiServerAccess, Credentials } from './access.ts';
import { KubernetesError } from './errors.ts';

/** Our lists contain only a few objects, so a larger response is an error. */
const MAX_RESPONSE_BYTES = 32 * 1024 * 1024;
/** A watch can be silent for a long time, so only TCP notices that the API server is gone. */
const KEEP_ALIVE_MS = 20_000;

const headersFor = ({ token }: Credentials): Record<string, string> => ({
  accept: 'application/json',
  'user-agent': 'binnacle',
  ...(token !== undefined && { authorization: `Bearer ${token}` }),
});

const tlsOf = ({ ca }: Credentials) => ({ allowPartialTrustChain: true, ca });

export interface ApiRequest {
  readonly method: string;
  /** Includes the query string. */
  readonly path: string;
  readonly contentType?: string;
  readonly body?: string;
  /** Describes the request in error messages. */
  readonly operation: string;
  readonly timeoutMs: number;
}

export interface ApiResponse {
  readonly status: number;
  /** The server's time, to the second. NaN without a Date header. */
  readonly atMs: number;
  /** From the Retry-After header. */
  readonly retryAfterMs: number | undefined;
  readonly body: string;
}

export class ApiConnection {
  private readonly access: ApiServerAccess;
  private agent: Agent | PlainAgent | undefined;
  private agentCa: string | undefined;

  constructor(access: ApiServerAccess) {
    this.access = access;
  }

  /** @throws KubernetesError (Unreachable, Timeout, BadResponse) */
  async exchange(apiRequest: ApiRequest): Promise<ApiResponse> {
    const { method, path, contentType, body, operation, timeoutMs } = apiRequest;
    const credentials = await this.access.credentials();
    const headers = headersFor(credentials);
    if (contentType !== undefined) headers['content-type'] = contentType;
    if (body !== undefined) headers['content-length'] = `${Buffer.byteLength(body)}`;
    const signal = AbortSignal.timeout(timeoutMs);
    const { socketPath } = this.access;
    const options = { method, headers, signal, socketPath, agent: this.agentOf(credentials) };
    try {
      const request = requestTo(new URL(path, this.access.server), options);
      const response = await responseTo(request.end(body));
      const { statusCode: status = 0, headers: responseHeaders } = response;
      const atMs = Date.parse(responseHeaders.date ?? '');
      return {
        status,
        atMs,
        retryAfterMs: retryAfterMs(responseHeaders['retry-after'], atMs),
        body: await readText(response, MAX_RESPONSE_BYTES),
      };
    } catch (error) {
      if (error instanceof BodyTooLargeError)
        throw new KubernetesError(
          0,
          'BadResponse',
          `more than ${MAX_RESPONSE_BYTES} bytes`,
          operation,
        );
      throw signal.aborted
        ? new KubernetesError(0, 'Timeout', `no response within ${timeoutMs} ms`, operation)
        : new KubernetesError(0, 'Unreachable', messageOf(error), operation, { cause: error });
    }
  }

  /**
   * Reads a streamed response on a connection of its own.
   * @throws Error if the connection fails
   */
  async follow(path: string, onData: () => void, signal: AbortSignal): Promise<void> {
    const credentials = await this.access.credentials();
    const options = { ...tlsOf(credentials), headers: headersFor(credentials), signal };
    const request = requestTo(new URL(path, this.access.server), options);
    request.setSocketKeepAlive(true, KEEP_ALIVE_MS);
    const response = await responseTo(request.end());
    if (response.statusCode !== 200) return void request.destroy();
    onData();
    await finished(response.on('data', onData));
  }

  close(): void {
    this.agent?.destroy();
    this.agent = undefined;
  }

  /** Reuses connections until the CA changes. */
  private agentOf(credentials: Credentials): Agent | PlainAgent {
    if (this.agent !== undefined && credentials.ca === this.agentCa) return this.agent;
    this.agent?.destroy();
    this.agentCa = credentials.ca;
    const keep = { keepAlive: true, maxSockets: 4 };
    this.agent = this.access.server.startsWith('http:')
      ? new http.Agent(keep)
      : new Agent({ ...keep, ...tlsOf(credentials) });
    return this.agent;
  }
}

/** The header is either seconds or a date. */
function retryAfterMs(header: string | undefined, nowMs: number): number | undefined {
  if (header === undefined) return undefined;
  const seconds = Number(header);
  const waitMs = Number.isNaN(seconds) ? Date.parse(header) - nowMs : seconds * 1_000;
  return Number.isNaN(waitMs) ? undefined : Math.max(waitMs, 0);
}
