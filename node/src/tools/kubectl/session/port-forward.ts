// Carries connections to a pod's port over the API server's WebSocket protocol, one stream for each.
// `kubectl port-forward` would end all connections when the pod refuses or resets one.
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { WebSocket } from 'ws';
import { Problem } from '../../terminal/problem.ts';

const PROTOCOL = 'v4.channel.k8s.io';
/** Each message starts with its channel. The other one has errors, after which the stream ends. */
const DATA = Buffer.of(0);
const CHECK_TIMEOUT_MS = 10_000;

export interface PodPort {
  readonly apiSocket: string;
  readonly namespace: string;
  readonly pod: string;
  readonly port: number;
}

function open({ apiSocket, namespace, pod, port }: PodPort, handshakeTimeout?: number): WebSocket {
  const url = `ws://localhost/api/v1/namespaces/${namespace}/pods/${pod}/portforward?ports=${port}`;
  return new WebSocket(url, PROTOCOL, {
    createConnection: () => connect(apiSocket),
    perMessageDeflate: false,
    ...(handshakeTimeout !== undefined && { handshakeTimeout }),
  });
}

/** Listens on a Unix socket. */
export async function forwardPort(path: string, to: PodPort): Promise<Server> {
  const server = createServer({ pauseOnConnect: true }, (socket) => relay(socket, open(to)));
  await once(server.listen(path).unref(), 'listening');
  return server;
}

function relay(socket: Socket, stream: WebSocket): void {
  let hasPort = false;
  stream.on('open', () => socket.resume());
  stream.on('message', (message: Buffer) => {
    if (message[0] !== DATA[0]) return;
    // The first message of a channel only names the port.
    if (hasPort && !socket.write(message.subarray(1))) stream.pause();
    hasPort = true;
  });
  socket.on('drain', () => stream.resume());
  socket.on('data', (bytes: Buffer) => {
    socket.pause();
    stream.send(Buffer.concat([DATA, bytes]), () => socket.resume());
  });
  // The command sees a closed connection, and reports that member as unreachable.
  stream.on('error', () => {}).on('close', () => socket.destroySoon());
  socket.on('error', () => {}).on('close', () => stream.terminate());
}

/**
 * Otherwise, a missing permission would look like members that are down.
 * @throws Problem
 */
export function requireForwarding(to: PodPort): Promise<void> {
  const stream = open(to, CHECK_TIMEOUT_MS);
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const fail = (reason: string): void =>
    reject(
      new Problem(
        `Cannot forward a port of pod ${to.pod}: ${reason}. The plugin needs the permissions \`get\` and \`create\` for pods/portforward, and a route to the API server that allows WebSockets.`,
      ),
    );
  stream.on('open', resolve).on('error', ({ message }) => fail(message));
  stream.on('unexpected-response', (_, response) => {
    const status = `${response.statusCode} ${response.statusMessage}`;
    text(response).then((body) => fail(messageIn(body) ?? status), reject);
  });
  return promise.finally(() => stream.terminate());
}

function messageIn(status: string): string | undefined {
  try {
    return (JSON.parse(status) as { message?: string }).message; // a Kubernetes Status
  } catch {
    return undefined;
  }
}
