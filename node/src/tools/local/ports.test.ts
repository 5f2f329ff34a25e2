import { once } from 'node:events';
import { createServer, Server, type AddressInfo } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { clusterSchema } from '../../operations/cluster-config/index.ts';
import { freePort } from '../../foundation/platform/testing/ports.ts';
import { checkPorts } from './ports.ts';
import { newState } from './state.ts';

/** As on macOS, binding succeeds although another address of the port is in use. */
function allowOverlappingBinds(): void {
  const listen = vi.spyOn(Server.prototype, 'listen').mockImplementation(function (
    this: Server,
    _options,
    onListening,
  ) {
    process.nextTick(onListening!);
    return this;
  });
  onTestFinished(() => listen.mockRestore());
}

it.each([
  { other: '0.0.0.0', host: '127.0.0.1' },
  { other: undefined, host: '127.0.0.1' },
  { other: '127.0.0.1', host: '0.0.0.0' },
  { other: '127.0.0.1', host: '::' },
])('a listener on $other is noticed even if $host can be bound', async ({ other, host }) => {
  const server = createServer((socket) => socket.destroy()).listen({ host: other, port: 0 });
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const state = { ...newState(clusterSchema.parse({ members: 1 }), 'token'), host };
  const members = [{ ...state.members[0]!, clientPort: port, peerPort: await freePort() }];
  allowOverlappingBinds();
  await expect(checkPorts(state, members)).rejects.toThrow(`Port ${port} is already in use`);
  await once(server.close(), 'close');
  await checkPorts(state, members);
});
