// Serves endpoints on the peer port.
import type { IncomingMessage, ServerResponse } from 'node:http';
import { finished } from 'node:stream';
import { concatBytes } from '../../foundation/base/bytes.ts';
import { EtcdError, formatId, type ClusterId } from '../../foundation/base/index.ts';
import {
  dispatch,
  splitUrl,
  type Endpoint,
  type EndpointRequest,
  type EndpointResponse,
} from './endpoint.ts';
import type { PeerRoute } from './options.ts';

const MAX_BODY_BYTES = 64 * 1024;

/** Returns the `routes` option of the transport. */
export function httpRoutes(
  endpoints: readonly Endpoint[],
  clusterId: ClusterId,
): Record<string, PeerRoute> {
  const routeOf =
    (endpoint: Endpoint): PeerRoute =>
    (request, response) => {
      response.setHeader('X-Etcd-Cluster-ID', formatId(clusterId));
      dispatch(endpoint, endpointRequestOf(request, response))
        .then((result) => send(request, response, result))
        .catch(() => response.destroy());
    };
  return Object.fromEntries(endpoints.map((one) => [one.route.path, routeOf(one)]));
}

function endpointRequestOf(request: IncomingMessage, response: ServerResponse): EndpointRequest {
  return {
    method: request.method ?? '',
    ...splitUrl(request.url),
    header(name) {
      const value = request.headers[name];
      return Array.isArray(value) ? value[0] : value;
    },
    body: () => readBody(request),
    chunks: () => chunksOf(request),
    abort: () => void request.destroy(),
    onClosed: (callback) => void finished(response, callback),
  };
}

function send(request: IncomingMessage, response: ServerResponse, result: EndpointResponse): void {
  const { status, type, headers, body, abandonsRequest = false } = result;
  if (abandonsRequest && !request.complete) response.once('finish', () => request.destroy());
  response.writeHead(status, { ...headers, 'Content-Type': type, 'Content-Length': body.length });
  response.end(body);
}

async function* chunksOf(request: IncomingMessage): AsyncGenerator<Uint8Array> {
  // The connection stays open if the handler stops reading, so that the sender receives its error.
  // With no encoding set, node:http yields bytes.
  yield* request.iterator({ destroyOnReturn: false }) as AsyncIterable<Uint8Array>;
  if (!request.complete) throw new Error('the request body is incomplete');
}

async function readBody(request: IncomingMessage): Promise<Uint8Array> {
  const parts: Uint8Array[] = [];
  let length = 0;
  for await (const part of chunksOf(request)) {
    length += part.length;
    if (length > MAX_BODY_BYTES) throw new EtcdError('RequestTooLarge');
    parts.push(part);
  }
  return concatBytes(parts);
}
