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
export { Router } from './routing/router.ts';
export type { DirectTransport } from './routing/deps.ts';
export { isPacket, PacketType, type Lane } from './routing/packets.ts';
export type {
  OutgoingSnapshot,
  PeerHandlers,
  PeerMetrics,
  PeerRoute,
  PeerTls,
  PeerTransportOptions,
  SnapshotOutcome,
} from './options.ts';
export {
  plain,
  routeFor,
  type Endpoint,
  type EndpointRequest,
  type EndpointResponse,
} from './endpoint.ts';
