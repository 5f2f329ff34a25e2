// A member without a quorum lets the clients that it does not know wait, as etcd does.
// test/clients repeats this with real libraries, and test/simulation with every kind of call.
import { connect } from 'node:http2';
import { expect, onTestFinished, test } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { messageFrame } from '../../../node/src/store/rpc/testing/raw-client.ts';
import {
  WatchCreateRequest,
  WatchRequest,
  WatchService,
} from '../../../node/src/foundation/wire/gen/rpc.ts';
import { encode } from '../../../node/src/foundation/wire/index.ts';
import { startCluster } from '../../support/cluster.ts';

const FRAME_HEADER_BYTES = 9;

/** Returns a function that returns what the watch has received. */
function openWatch(url: string, headers: Record<string, string>): () => string {
  const session = connect(url).on('error', () => {});
  onTestFinished(() => session.destroy());
  const grpc = { ':method': 'POST', 'content-type': 'application/grpc', te: 'trailers' };
  const stream = session.request({ ...grpc, ':path': WatchService.watch.path, ...headers });
  const createRequest = WatchCreateRequest.create({ key: Buffer.from('key') });
  const message = encode(WatchRequest, WatchRequest.create({ createRequest }));
  stream.write(messageFrame(1, message).subarray(FRAME_HEADER_BYTES));
  let received = '';
  stream.on('data', (data: Buffer) => (received += data.toString('latin1')));
  stream.on('trailers', (trailers) => (received += `ended: ${trailers['grpc-message']}`));
  stream.on('error', () => {});
  return () => received;
}

test('a plain watch and a JSON renewal wait through a loss of quorum', async () => {
  const cluster = await startCluster({ members: 3 });
  onTestFinished(() => cluster.stop());
  const { clientUrl } = cluster.member(0);
  const others = cluster.members.slice(1);
  const post = (path: string, body: object, signal: AbortSignal | null = null) =>
    fetch(clientUrl + path, { method: 'POST', body: JSON.stringify(body), signal });
  const lease = { ID: '7', TTL: 600 };
  expect((await post('/v3/lease/grant', lease)).status).toBe(200);
  const agent = { 'user-agent': 'grpc-go/1.80.0' };
  const plain = openWatch(clientUrl, agent);
  const known = openWatch(clientUrl, { ...agent, 'client-api-version': '3.7' });
  await expect.poll(() => plain() !== '' && known() !== '').toBe(true);

  for (const member of others) member.pause();
  await expect.poll(known).toMatch(/ended: there is no connection available/);
  const renewal = post('/v3/lease/keepalive', { ID: lease.ID }, AbortSignal.timeout(2_000));
  await expect(renewal.then((response) => response.text())).rejects.toThrow(/timeout/);
  for (const member of others) member.resume();

  await cluster.untilHealthy();
  using client = new Client({ endpoints: cluster.endpoints, timeoutMs: 60_000 });
  await client.put('key', 'afterwards');
  await expect.poll(plain).toMatch(/afterwards|ended/);
  expect(plain()).not.toContain('ended');
});
