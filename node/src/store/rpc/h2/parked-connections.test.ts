import { once } from 'node:events';
import { connect } from 'node:http2';
import { createServer, type AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { ParkedConnections } from './parked-connections.ts';

/** Connects a client, and resolves once it is parked. */
async function park(parked: ParkedConnections) {
  const server = createServer((socket) => parked.add(socket)).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const session = connect(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  const events: string[] = [];
  session.on('remoteSettings', () => events.push('settings'));
  session.on('goaway', (code, lastStream) => events.push(`goaway ${code} ${lastStream}`));
  const closed = once(session, 'close');
  await once(server, 'connection');
  return { events, closed };
}

test('a parked connection completes its handshake only to be sent away', async () => {
  const { events, closed } = await park(new ParkedConnections(10));
  await closed;
  expect(events).toEqual(['settings', 'goaway 0 0']);
});

test('a release ends the wait', async () => {
  const parked = new ParkedConnections(3_600_000);
  const { events, closed } = await park(parked);
  expect(events).toEqual([]);
  parked.release();
  await closed;
  expect(events).toEqual(['settings', 'goaway 0 0']);
});
