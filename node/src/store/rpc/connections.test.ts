// Dead and excess connections are closed.
import { afterEach, expect, test } from 'vitest';
import { ConnectionBudget } from '../../foundation/platform/connections/connection-budget.ts';
import { FrameType } from './h2/protocol.ts';
import type { RpcServerOptions } from './options.ts';
import { type Fixture, startServer } from './testing/fixture.ts';
import { RawClient, frame } from './testing/raw-client.ts';

let fixture: Fixture;
afterEach(() => fixture.close());

async function start(options: Partial<RpcServerOptions>): Promise<void> {
  fixture = await startServer([], options);
}

test('a client that does not acknowledge the keepalive ping is disconnected', async () => {
  await start({ keepaliveIntervalMs: 50, keepaliveTimeoutMs: 50 });
  const client = await RawClient.open(fixture.port);
  expect(
    await client.until(({ type, flags }) => type === FrameType.Ping && flags === 0),
  ).toBeDefined();
  await expect.poll(() => client.closed).toBe(true);
  await expect.poll(() => fixture.server.connectionCount).toBe(0);
});

test('a client that acknowledges keepalive pings stays connected', async () => {
  await start({ keepaliveIntervalMs: 50, keepaliveTimeoutMs: 500 });
  const client = await RawClient.open(fixture.port);
  const pings = (): number => client.frames.filter(({ type }) => type === FrameType.Ping).length;
  for (let responded = 0; responded < 3; responded++) {
    await expect.poll(pings, { interval: 5, timeout: 5000 }).toBeGreaterThan(responded);
    client.send(frame(FrameType.Ping, 1, 0, Buffer.alloc(8)));
  }
  expect(client.closed).toBe(false);
  client.close();
});

test('at the limit, a new connection replaces another, whose client gets a GOAWAY', async () => {
  const connectionBudget = new ConnectionBudget(() => 2);
  await start({ connectionBudget });
  const clients: RawClient[] = [];
  for (let i = 0; i < 3; i++) clients.push(await RawClient.open(fixture.port));
  await expect.poll(() => clients.map(({ closed }) => closed)).toEqual([true, false, false]);
  expect(clients[0]?.frames.at(-1)?.type).toBe(FrameType.GoAway);
  for (const client of clients) client.close();
  await expect.poll(() => connectionBudget.size).toBe(0);
});
