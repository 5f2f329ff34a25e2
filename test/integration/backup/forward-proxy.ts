// An HTTP proxy for HTTP_PROXY and HTTPS_PROXY. It forwards to the requested port on 127.0.0.1,
// whatever the host is.
import { once } from 'node:events';
import { createServer, request, type IncomingMessage } from 'node:http';
import { connect, type AddressInfo, type Socket } from 'node:net';

export interface ForwardProxy extends Disposable {
  /** `127.0.0.1:PORT` */
  readonly address: string;
  /** The target ports of the requests so far. */
  readonly ports: ReadonlySet<number>;
  /** Bytes received from clients. */
  receivedBytes(): number;
}

/** @param credentials the required `USER:PASSWORD` */
export async function startForwardProxy(credentials?: string): Promise<ForwardProxy> {
  const ports = new Set<number>();
  const sockets: Socket[] = [];
  const isAllowed = ({ headers }: IncomingMessage): boolean =>
    credentials === undefined || headers['proxy-authorization'] === `Basic ${btoa(credentials)}`;

  const server = createServer((incoming, response) => {
    if (!isAllowed(incoming)) return void response.writeHead(407).end();
    const { port, pathname, search } = new URL(incoming.url ?? '');
    ports.add(Number(port));
    const { method, headers } = incoming;
    const target = { host: '127.0.0.1', port, path: pathname + search, method, headers };
    const outgoing = request({ ...target, agent: false }, (reply) =>
      reply.pipe(response.writeHead(reply.statusCode ?? 502, reply.headers)),
    );
    incoming.pipe(outgoing).on('error', () => response.destroy());
  });
  server.on('connect', (incoming, socket) => {
    if (!isAllowed(incoming))
      return void socket.end('HTTP/1.1 407 Authentication Required\r\n\r\n');
    const port = Number(incoming.url?.split(':').at(-1));
    ports.add(port);
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    // Not a pipeline, which discards what a slow client has yet to receive when the server closes.
    const upstream = connect(port, '127.0.0.1').on('error', () => socket.destroy());
    socket.on('close', () => upstream.destroy());
    socket.pipe(upstream).pipe(socket);
  });
  server.on('connection', (socket) => sockets.push(socket.on('error', () => undefined)));
  await once(server.listen(0, '127.0.0.1'), 'listening');

  return {
    address: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    ports,
    receivedBytes: () => sockets.reduce((sum, socket) => sum + socket.bytesRead, 0),
    [Symbol.dispose]: () => {
      for (const socket of sockets) socket.destroy();
      server.close();
    },
  };
}
