// The transport between members, compatible with etcd's rafthttp. See docs/design/peer-protocol.md.
export { PeerTransport } from './transport.ts';
export { httpRoutes } from './http-adapter.ts';
export type { PeerResponse } from './http-client.ts';
export {
  callRoute,
  callUrl,
  firstSuccess,
  httpRequester,
  successText,
  textOf,
  type PeerCall,
  type PeerRequester,
  type RouteRequest,
} from './route-client.ts';
export { listenAddress, type ListenAddress } from './listen-address.ts';
export { isAllowed } from './tls-check.ts';
export { Router } from './routing/router.ts';
export type { DirectTransport } from './routing/deps.ts';
export { DIAL_INTERVAL_MS } from './limits.ts';
export { isPacket, PacketType, positionPacket, type Lane } from './routing/packets.ts';
export type {
  OutgoingSnapshot,
  PeerMetrics,
  PeerRoute,
  PeerTls,
  SnapshotOutcome,
} from './options.ts';
export {
  bufferedRequest,
  dispatch,
  endpoint,
  endpointFor,
  json,
  jsonLine,
  plain,
  withFailure,
  type Endpoint,
  type EndpointRequest,
  type EndpointResponse,
} from './endpoint.ts';
export type { DialTls } from './options.ts';
