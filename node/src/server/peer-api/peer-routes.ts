// Serves the non-raft peer endpoints over HTTP.
import type { IncomingMessage, ServerResponse } from 'node:http';
import { EtcdError, formatId } from '../../base/index.ts';
import type { PeerRoute } from '../../peer/index.ts';
import type { Member } from '../member/member.ts';
import {
  peerEndpoints,
  plain,
  type EndpointResponse,
  type Endpoint,
  type EndpointRequest,
} from './peer-endpoints.ts';

const MAX_BODY_BYTES = 64 * 1024;

export function peerRoutes(
  member: Member,
  more: Record<string, Endpoint> = {},
): Record<string, PeerRoute> {
  const endpoints = Object.entries({ ...peerEndpoints(member), ...more });
  return Object.fromEntries(endpoints.map(([path, one]) => [path, routeOf(member, one)]));
}

function routeOf(member: Member, { method, handle }: Endpoint): PeerRoute {
  return (request, response) => {
    response.setHeader('X-Etcd-Cluster-ID', formatId(member.membership.clusterId));
    if (request.method !== method) {
      response.setHeader('Allow', method);
      send(response, plain(405, 'Method Not Allowed\n'));
      return;
    }
    handle(endpointRequestOf(request))
      .then((result) => send(response, result))
      .catch(() => response.destroy());
  };
}

function endpointRequestOf(request: IncomingMessage): EndpointRequest {
  return {
    path: (request.url ?? '').replace(/\?.*$/s, ''),
    header(name) {
      const value = request.headers[name];
      return Array.isArray(value) ? value[0] : value;
    },
    body: () => readBody(request),
  };
}

function send(response: ServerResponse, reply: EndpointResponse): void {
  response.writeHead(reply.status, {
    'Content-Type': reply.type,
    'Content-Length': reply.body.length,
  });
  response.end(reply.body);
}

async function readBody(request: IncomingMessage): Promise<Uint8Array> {
  const parts: Uint8Array[] = [];
  let length = 0;
  // Keep the connection open so that an oversized request gets its error. With no encoding set,
  // node:http yields bytes.
  const all: AsyncIterable<Uint8Array> = request.iterator({ destroyOnReturn: false });
  for await (const part of all) {
    length += part.length;
    if (length > MAX_BODY_BYTES) throw new EtcdError('RequestTooLarge');
    parts.push(part);
  }
  return Buffer.concat(parts);
}
