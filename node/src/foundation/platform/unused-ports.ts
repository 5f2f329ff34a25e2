// Finds loopback ports for a child process, which must expect that another takes one first.
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';

export async function unusedPorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const ports = servers.map((server) => (server.address() as AddressInfo).port); // they use TCP
  await Promise.all(servers.map((server) => once(server.close(), 'close')));
  return ports;
}
