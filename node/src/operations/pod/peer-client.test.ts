// How other pods see a pod that has not made its startup decision.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { createSecureContext } from 'node:tls';
import { expect, test } from 'vitest';
import { PeerClient } from './peer-client.ts';
import { podsOf } from './pods.ts';

test('a pod with data is found through the API server while DNS is stale or empty', async () => {
  const waiting = createServer((_, response) => response.end('{"state":"holding"}'));
  waiting.listen(0, '127.0.0.1');
  await once(waiting, 'listening');
  const { port } = waiting.address() as AddressInfo; // it listens on TCP
  const kubernetes = { statefulSet: 'b', service: 'b-headless', clusterDomain: 'invalid' };
  const pods = podsOf(kubernetes, { POD_NAME: 'b-0', POD_NAMESPACE: 'shop' });
  const client = new PeerClient(
    { ...pods, probeUrlOf: (ordinal) => `http://${pods.hostOf(ordinal)}:${port}` },
    {
      clientOptions: () => ({}),
      serverContext: () => createSecureContext(),
      lookup: (_, { all }, found) =>
        all === true
          ? found(null, [{ address: '127.0.0.1', family: 4 }])
          : found(null, '127.0.0.1', 4),
    },
    () => 'http',
  );
  try {
    expect(await client.stateOf(1)).toEqual({ kind: 'holding' });
  } finally {
    client.close();
    waiting.close();
  }
});

test.each([
  ['etcd', '{"etcdserver":"3.6.4"}', true],
  ['another server', 'hello', undefined],
])("%s at a pod's peer address is not taken for Binnacle", async (_, version, runsEtcd) => {
  const server = createServer(({ url }, response) =>
    url === '/version' ? response.end(version) : response.writeHead(404).end(),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`; // it listens on TCP
  const kubernetes = { statefulSet: 'b', service: 'b-headless', clusterDomain: 'invalid' };
  const pods = podsOf(kubernetes, { POD_NAME: 'b-0', POD_NAMESPACE: 'shop' });
  const addresses = { peerUrlOf: () => url, probeUrlOf: () => url };
  const client = new PeerClient({ ...pods, ...addresses }, undefined, () => 'http');
  try {
    expect(await client.stateOf(1)).toEqual({
      kind: 'unreachable',
      reason: 'status 404: ',
      runsEtcd,
    });
  } finally {
    client.close();
    server.close();
  }
});
