// HTTP transport for the API server, with keep-alive and one deadline per request.
import type { Agent as PlainAgent } from 'node:http';
import { Agent } from 'node:https';
import { messageOf } from '../base/index.ts';
import { BodyTooLargeError, http, readText, requestTo, responseTo } from '../platform/http.ts';
import type { ApiServerAccess, Credentials } from './access.ts';
import { KubernetesError } from './errors.ts';
import { retryAfterMs } from './retry.ts';
import type { ApiRequest, ApiResponse } from './messages.ts';

/** Our lists contain only a few objects, so a larger response is an error. */
const MAX_RESPONSE_BYTES = 32 * 1024 * 1024;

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
    const headers: Record<string, string> = {
      accept: 'application/json',
      'user-agent': 'binnacle',
    };
    if (credentials.token !== undefined) headers['authorization'] = `Bearer ${credentials.token}`;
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
      : new Agent({ ...keep, allowPartialTrustChain: true, ca, cert: clientCert, key: clientKey });
    return this.agent;
  }
}
