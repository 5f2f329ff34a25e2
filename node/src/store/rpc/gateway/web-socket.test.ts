import { once } from 'node:events';
import { expect, onTestFinished, test, vi } from 'vitest';
import { WebSocket } from 'ws';
import { KeyValue } from '../../../foundation/wire/gen/kv.ts';
import { RangeRequest, RangeResponse } from '../../../foundation/wire/gen/rpc.ts';
import { method, startServer } from '../testing/fixture.ts';

const VALUE_BYTES = 30_000_000;

test('a client may take minutes to read the last response', async () => {
  const kvs = [KeyValue.create({ value: Buffer.alloc(VALUE_BYTES) })];
  const range = () => RangeResponse.create({ kvs });
  const fixture = await startServer(
    [method('/etcdserverpb.KV/Range', 'unary', range, RangeRequest, RangeResponse)],
    { servesJson: true },
  );
  const socket = new WebSocket(`ws://127.0.0.1:${fixture.port}/v3/kv/range`);
  onTestFinished(() => {
    vi.useRealTimers();
    socket.terminate();
    return fixture.close();
  });
  await once(socket, 'open');
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  socket.pause();
  socket.send('{}');
  const [account] = fixture.server.budget.accounts;
  while (account!.balance.responseBytes === 0) await new Promise(setImmediate);
  vi.advanceTimersByTime(120_000);

  let receivedBytes = 0;
  socket.on('message', (data: Buffer) => (receivedBytes += data.length));
  socket.resume();
  await once(socket, 'close');
  expect(receivedBytes).toBeGreaterThan(VALUE_BYTES);
});
