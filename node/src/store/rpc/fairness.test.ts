// Fair scheduling through a whole server. The `fair-shares` benchmark measures the latency.
import { connect } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { PutRequest, PutResponse } from '../../foundation/wire/gen/rpc.ts';
import { encode } from '../../foundation/wire/index.ts';
import { settingsFrame } from './h2/frames.ts';
import { CLIENT_PREFACE, FrameType } from './h2/protocol.ts';
import { method, startServer, testClock } from './testing/fixture.ts';
import { RawClient, REQUEST, headersFrame, messageFrame } from './testing/raw-client.ts';

const FLOOD_CALLS = 1000;

async function clientFrom(localAddress: string, port: number): Promise<RawClient> {
  const client = new RawClient(connect({ port, host: '127.0.0.1', localAddress }));
  onTestFinished(() => void client.socket.destroy());
  client.send(CLIENT_PREFACE, settingsFrame([]));
  await client.until(({ type, flags }) => type === FrameType.Settings && flags === 1, 60_000);
  return client;
}

function put(streamId: number, key: string): Buffer {
  const request = encode(PutRequest, PutRequest.create({ key: Buffer.from(key) }));
  return Buffer.concat([headersFrame(streamId, REQUEST), messageFrame(streamId, request)]);
}

// Only Linux routes all of 127.0.0.0/8 to the loopback interface.
const hasAddresses = process.platform === 'linux';
if (!hasAddresses) console.warn('skipped: the fairness test needs a second loopback address');

test.skipIf(!hasAddresses)(
  'one call overtakes a flood that another client sent first',
  async () => {
    const handled: string[] = [];
    const path = new Map(REQUEST).get(':path')!;
    const record = method(path, 'unary', (request: unknown) => {
      handled.push(Buffer.from((request as PutRequest).key).toString());
      return PutResponse.create();
    });
    // With the clock stopped, both clients count as active however slow the machine is.
    const server = await startServer([record], { clock: { ...testClock, monotonicMs: () => 0 } });
    onTestFinished(() => server.close());
    const flood = await clientFrom('127.0.2.1', server.port);
    const other = await clientFrom('127.0.1.1', server.port);
    other.send(put(1, 'first'));
    await expect.poll(() => handled).toEqual(['first']);

    // The server shares this event loop, so both writes precede its next read.
    flood.send(...Array.from({ length: FLOOD_CALLS }, (_, i) => put(2 * i + 1, 'flood')));
    other.send(put(3, 'single'));
    await expect.poll(() => handled.length).toBe(FLOOD_CALLS + 2);
    expect(handled.indexOf('single')).toBeLessThan(20);
  },
);
