// One unary call over each transport that a member serves under mutual TLS: gRPC, JSON over HTTP,
// and JSON over a WebSocket.
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { Agent, request as httpsRequest } from 'node:https';
import { text } from 'node:stream/consumers';
import type { IncomingMessage } from 'node:http';
import { WebSocket } from 'ws';
import { encode, type Method } from '../../node/src/foundation/wire/index.ts';
import { METHOD_MESSAGES } from '../../node/src/foundation/wire/gen/json-fields.ts';
import { jsonFromMessage } from '../../node/src/foundation/wire/json/to-json.ts';
import { Caller, type CallerTls } from './caller.ts';

export const TRANSPORTS = ['grpc', 'json', 'websocket'] as const;
export type Transport = (typeof TRANSPORTS)[number];

export interface Sending {
  readonly transport: Transport;
  readonly token?: string | undefined;
  readonly timeoutMs?: number;
}

export class Transports implements Disposable {
  readonly grpc: Caller;
  readonly #url: string;
  readonly #agent: Agent;

  constructor(url: string, tls: Required<CallerTls>) {
    this.grpc = new Caller(url, tls);
    this.#url = url;
    this.#agent = new Agent({
      ca: readFileSync(tls.caFile),
      cert: readFileSync(tls.certFile),
      key: readFileSync(tls.keyFile),
      keepAlive: true,
    });
  }

  /** Returns 'OK' or the error message. */
  async send<Req>(method: Method<Req, unknown>, fields: Partial<Req>, how: Sending) {
    const { transport, token, timeoutMs = 60_000 } = how;
    const headers: Record<string, string> = token === undefined ? {} : { authorization: token };
    try {
      if (transport === 'grpc') {
        await this.grpc.unary(method, fields, timeoutMs, headers);
        return 'OK';
      }
      const bytes = encode(method.request, method.request.create(fields));
      const body = jsonFromMessage(METHOD_MESSAGES[method.path]![0], bytes);
      const path = routeOf(method.path);
      const signal = AbortSignal.timeout(timeoutMs);
      const response = await (transport === 'json'
        ? this.http(path, headers, body, signal)
        : this.#webSocket(path, headers, body, signal));
      const parsed = JSON.parse(response) as { message?: string; error?: { message?: string } };
      return parsed.message ?? parsed.error?.message ?? 'OK';
    } catch (error) {
      return (error as Error).message;
    }
  }

  /** Sends a GET without a body and a POST with one. Returns the response body. */
  async http(path: string, headers: Record<string, string>, body?: string, signal?: AbortSignal) {
    const method = body === undefined ? 'GET' : 'POST';
    const options = { method, headers, agent: this.#agent, ...(signal && { signal }) };
    const request = httpsRequest(`${this.#url}${path}`, options).end(body);
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    return text(response);
  }

  async #webSocket(
    path: string,
    headers: Record<string, string>,
    body: string,
    signal: AbortSignal,
  ) {
    const socket = new WebSocket(`${this.#url}${path}`, { agent: this.#agent, headers });
    socket.on('error', () => {}); // terminating it during the handshake is reported as one
    try {
      await once(socket, 'open', { signal });
      socket.send(body);
      return String((await once(socket, 'message', { signal }))[0]);
    } finally {
      socket.terminate();
    }
  }

  [Symbol.dispose](): void {
    this.grpc.close();
    this.#agent.destroy();
  }
}

/** Maps `/etcdserverpb.Lease/LeaseGrant` to `/v3/lease/grant`. */
export const routeOf = (path: string): string =>
  `/v3/${path.slice(path.lastIndexOf('.') + 1).toLowerCase()}`
    .replace(/(lease|auth)\/\1(?!enticate)/, '$1/')
    .replace(/(user|role|member)(?=\w)/, '$1/')
    .replace(/(grant|revoke)(role|permission)/, '$1')
    .replace('kv/compact', 'kv/compaction')
    .replace('watch/watch', 'watch');
