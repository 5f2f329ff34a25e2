import type { LookupAddress } from 'node:dns';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { createSecureContext } from 'node:tls';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { KubernetesApi } from '../kubernetes/index.ts';
import { createPeerAgent } from '../../store/peer/http-client.ts';
import { peerGet } from '../../store/peer/testing/requests.ts';
import { realWorld } from '../../foundation/platform/index.ts';
import { PROBE_TIMEOUT_MS } from './peer-client.ts';
import { podLookup } from './pod-addresses.ts';
import { podsOf } from './pods.ts';

const PODS = podsOf(
  { statefulSet: 'localhost', service: 'r-headless', clusterDomain: 'cluster.local' },
  { POD_NAME: 'localhost-0', POD_NAMESPACE: 'ns' },
);

const PLAIN = { clientOptions: () => ({}), serverContext: () => createSecureContext() };

let server: Server;
let asked: string[];
let reply: { status: number; body: unknown };

beforeEach(async () => {
  asked = [];
  server = createServer((request, response) => {
    asked.push(request.url ?? '');
    response.statusCode = reply.status;
    response.setHeader('content-type', 'application/json');
    response.end(JSON.stringify(reply.body));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
});
afterEach(() => server.close());

function resolverOf() {
  const { port } = server.address() as AddressInfo;
  const api = KubernetesApi.fromOptions({ server: `http://127.0.0.1:${port}` });
  const lookup = podLookup(api, PODS, realWorld().clock);
  return (host: string): Promise<string | LookupAddress[]> =>
    new Promise((resolve, reject) => {
      lookup(host, {}, (error, address) => (error ? reject(error) : resolve(address)));
    });
}

test('pod addresses come from the API server, queried at most once a second', async () => {
  reply = { status: 200, body: { metadata: {}, status: { podIP: '10.9.8.7' } } };
  const resolve = resolverOf();
  const host = PODS.hostOf(2);
  expect([await resolve(host), await resolve(host)]).toEqual(['10.9.8.7', '10.9.8.7']);
  expect(asked).toEqual(['/api/v1/namespaces/ns/pods/localhost-2']);
});

test('other hosts are resolved through DNS only', async () => {
  reply = { status: 200, body: { metadata: {}, status: { podIP: '10.9.8.7' } } };
  expect(await resolverOf()('127.0.0.1')).toBe('127.0.0.1');
  expect(asked).toEqual([]);
});

test('DNS is used when the API server denies the request', async () => {
  reply = { status: 403, body: { kind: 'Status', message: 'no' } };
  await expect(resolverOf()(PODS.hostOf(1))).rejects.toThrow(/^lookup /);
  expect(asked).toHaveLength(1);
});

test('an unresponsive API server leaves time to connect through DNS', async () => {
  const silent = createServer(() => {});
  await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve));
  const member = createServer((_, response) => response.end('a member'));
  await new Promise<void>((resolve) => member.listen(0, '127.0.0.1', resolve));
  const urlOf = (of: Server, host: string) =>
    `http://${host}:${(of.address() as AddressInfo).port}`; // both listen on TCP
  const api = KubernetesApi.fromOptions({ server: urlOf(silent, '127.0.0.1') });
  const kubernetes = { statefulSet: 'b', service: 'b-headless', clusterDomain: 'cluster.local' };
  const environment = {
    POD_NAME: 'b-1',
    POD_NAMESPACE: 'ns',
    BINNACLE_TEST_POD_HOSTS: 'localhost',
  };
  const lookup = podLookup(api, podsOf(kubernetes, environment), realWorld().clock);
  const agent = createPeerAgent({ ...PLAIN, lookup }, PROBE_TIMEOUT_MS);
  try {
    const { status } = await peerGet(urlOf(member, 'localhost'), '/', { agent });
    expect(status).toBe(200);
  } finally {
    agent.close();
    api.close();
    silent.closeAllConnections();
    for (const one of [silent, member]) one.close();
  }
});
