// The transport between members, compatible with etcd's rafthttp. See docs/design/peer-protocol.md.
export { PeerTransport } from './transport.ts';
export { allowMethod, sendJson, sendText } from './http-responses.ts';
export {
  createPeerAgent,
  peerGet,
  peerPost,
  type PeerAgent,
  type PeerResponse,
  type PeerRequestOptions,
} from './http-client.ts';
export { listenAddress, type ListenAddress } from './listen-address.ts';
export { PeerLinks } from './link.ts';
export type { LinkResponse, LinkRoutes } from './link-server.ts';
export type {
  OutgoingSnapshot,
  PeerHandlers,
  PeerMetrics,
  PeerRoute,
  PeerTls,
  PeerTransportOptions,
  SnapshotOutcome,
} from './options.ts';
export { plain, type Endpoint, type EndpointRequest, type EndpointResponse } from './endpoint.ts';
