// HTTP transport for the API server, with keep-alive and one deadline per request.
import type { Agent as PlainAgent } from 'node:http';
import { Agent } from 'node:https';
import { finished } from 'node:stream/promises';
import { messageOf } from '../base/index.ts';
import { BodyTooLargeError, http, readText, requestTo, responseTo } from '../platform/http.ts';
import type { ApiServerAccess, Credentials } from './access.ts';
import { KubernetesError } from './errors.ts';
import { retryAfterMs } from './retry.ts';
import type { ApiRequest, ApiResponse } from './messages.ts';

/** Our lists contain only a few objects, so a larger response is an error. */
const MAX_RESPONSE_BYTES = 32 * 1024 * 1024;
/** A watch can be silent for a long time, so only TCP notices that the API server is gone. */
const KEEP_ALIVE_MS = 20_000;

const headersFor = ({ token }: Credentials): Record<string, string> => ({
  accept: 'application/json',
  'user-agent': 'binnacle',
  ...(token !== undefined && { authorization: `Bearer ${token}` }),
});

const tlsOf = ({ ca, clientCert: cert, clientKey: key }: Credentials) => ({
  allowPartialTrustChain: true,
  ca,
  cert,
  key,
});

export class ApiConnection {
  private readonly access: ApiServerAccess;
  private readonly isPlain: boolean;
  private agent: Agent | PlainAgent | undefined;
  private agentFor: Credentials = {};

  constructor(access: ApiServerAccess) {
    this.access = access;
    this.isPlain = access.server.startsWith('http:');
  }

  /** @throws KubernetesError (Unreachable, Timeout, BadResponse) */
  async exchange(apiRequest: ApiRequest): Promise<ApiResponse> {
    const credentials = await this.access.credentials();
    const headers = headersFor(credentials);
    if (apiRequest.contentType !== undefined) headers['content-type'] = apiRequest.contentType;
    if (apiRequest.body !== undefined)
      headers['content-length'] = `${Buffer.byteLength(apiRequest.body)}`;
    const signal = AbortSignal.timeout(apiRequest.timeoutMs);
    const options = {
      method: apiRequest.method,
      headers,
      signal,
      agent: this.agentOf(credentials),
    };
    try {
      const request = requestTo(new URL(apiRequest.path, this.access.server), options);
      const response = await responseTo(request.end(apiRequest.body));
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
          apiRequest.operation,
        );
      throw signal.aborted
        ? new KubernetesError(
            0,
            'Timeout',
            `no response within ${apiRequest.timeoutMs} ms`,
            apiRequest.operation,
          )
        : new KubernetesError(0, 'Unreachable', messageOf(error), apiRequest.operation, {
            cause: error,
          });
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

  /** Reuses connections until the CA or the client certificate changes. */
  private agentOf(credentials: Credentials): Agent | PlainAgent {
    const { ca, clientCert, clientKey } = credentials;
    const same =
      ca === this.agentFor.ca &&
      clientCert === this.agentFor.clientCert &&
      clientKey === this.agentFor.clientKey;
    if (this.agent !== undefined && same) return this.agent;
    this.agent?.destroy();
    this.agentFor = credentials;
    const keep = { keepAlive: true, maxSockets: 4 };
    this.agent = this.isPlain
      ? new http.Agent(keep)
      : new Agent({ ...keep, ...tlsOf(credentials) });
    return this.agent;
  }
}
