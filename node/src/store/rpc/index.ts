// An HTTP/2 and gRPC server built on node:net and node:tls, with HTTP/1.1 on the same port.
export type { Acceptance } from './admission.ts';
export type { CallObserver, ClientOf } from './grpc/environment.ts';
export { asStatusError } from './grpc/status.ts';
export type { PeerInfo } from './h2/connection.ts';
export { UNKNOWN_VERSION, clientVersionText } from './h2/client-version.ts';
export { writeHeaderTrace } from './header-trace.ts';
export type { HttpHandler, HttpRequest, HttpResponder } from './http/exchange.ts';
export { type RpcServerOptions } from './options.ts';
export type { ListenOptions } from './accepted-socket.ts';
export { RpcServer } from './server.ts';
export type { TlsOptions } from './tls.ts';
export { ParkedConnections } from './h2/parked-connections.ts';
