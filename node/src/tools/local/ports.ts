// Checks that ports are free before anything starts, so that the error can name the key in
// cluster.yaml.
import { connect, createServer } from 'node:net';
import { PORT_STEP } from '../../operations/cluster-config/index.ts';
import { Problem } from '../terminal/problem.ts';
import { ordinalOf, type ClusterState, type MemberState } from './state.ts';

const CONNECT_TIMEOUT_MS = 1000;

/** @throws Problem listing each unavailable port, the member that needs it, and the fix */
export async function checkPorts(
  state: ClusterState,
  members: readonly MemberState[],
): Promise<void> {
  const problems: string[] = [];
  for (const member of members) {
    for (const use of ['client', 'peer'] as const) {
      const port = use === 'client' ? member.clientPort : member.peerPort;
      const code = await tryPort(state.host, port);
      if (code === undefined) continue;
      if (code === 'EADDRNOTAVAIL') {
        throw new Problem(
          `local.host in cluster.yaml is ${state.host}, which is not an address of this machine. Use a local address, such as 127.0.0.1.`,
        );
      }
      problems.push(describe(state, member, use, port, code));
    }
  }
  if (problems.length === 0) return;
  const advice = state.founded
    ? 'Stop the program that is using it (see `lsof -nP -iTCP -sTCP:LISTEN`). The ports of the cluster in .binnacle cannot be changed.'
    : 'Stop the program that is using it (see `lsof -nP -iTCP -sTCP:LISTEN`), or choose other ports in cluster.yaml.';
  throw new Problem([...problems, advice].join('\n'));
}

function describe(
  state: ClusterState,
  member: MemberState,
  use: 'client' | 'peer',
  port: number,
  code: string,
): string {
  const first = use === 'client' ? state.clientPort : state.peerPort;
  const offset = (ordinalOf(member) - 1) * PORT_STEP;
  const arithmetic = offset === 0 ? '' : `, ${first}, plus ${offset}`;
  const origin = `local.${use}Port in cluster.yaml${arithmetic}`;
  const what = code === 'EADDRINUSE' ? 'is already in use' : `cannot be used (${code})`;
  return `Port ${port} ${what}: ${member.name} needs it for its ${use}s (${origin}).`;
}

/**
 * The error code if the port is unavailable. Node.js sets SO_REUSEADDR, with which macOS binds
 * 127.0.0.1 although another program listens on 0.0.0.0, and the reverse. One would then get the
 * other's clients, so a port is free only if it also accepts no connection.
 */
async function tryPort(host: string, port: number): Promise<string | undefined> {
  const code = await tryBind(host, port);
  if (code !== undefined) return code;
  const addresses = host === '0.0.0.0' || host === '::' ? ['127.0.0.1', '::1'] : [host];
  for (const address of addresses) if (await isListening(address, port)) return 'EADDRINUSE';
  return undefined;
}

function isListening(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, timeout: CONNECT_TIMEOUT_MS });
    const finish = (isAccepted: boolean): void => {
      socket.destroy();
      resolve(isAccepted);
    };
    // A socket connects to itself if the kernel happens to give it the same port.
    socket.once('connect', () => finish(socket.localPort !== port));
    socket.once('error', () => finish(false));
    socket.once('timeout', () => finish(false));
  });
}

function tryBind(host: string, port: number): Promise<string | undefined> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message));
    server.listen({ host, port, exclusive: true }, () => server.close(() => resolve(undefined)));
  });
}
