// Queuing spans for a collector that is slow or rejects them.
import { expect, test } from 'vitest';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import type { Rejection } from './collector.ts';
import { Span } from './span.ts';
import { SpanQueue } from './span-queue.ts';

const source = { nowMs: () => 0, newSpanId: () => new Uint8Array(8), ended: () => {} };
const context = { traceId: new Uint8Array(16), spanId: new Uint8Array(8), flags: 1, state: '' };
const span = new Span(source, {
  scope: 'rpc',
  name: 'x',
  parentId: undefined,
  attributes: {},
  context,
});

/** Returns a queue whose collector calls `respond`, and the sizes of the batches sent. */
function queueTo(respond: () => Promise<Rejection | undefined>) {
  const clock = new FakeClock();
  const batches: number[] = [];
  const told: string[] = [];
  const tell = (message: string): void => void told.push(message);
  const logger = { debug: tell, info: tell, warn: tell, error: tell };
  const collector = {
    address: 'x:1',
    close: () => {},
    send(spans: readonly Span[]) {
      batches.push(spans.length);
      return respond();
    },
  };
  const queue = new SpanQueue({ clock, logger, collector });
  const add = (count: number): void => {
    for (let i = 0; i < count; i++) queue.add(span);
  };
  return { clock, batches, told, queue, add };
}

const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

test('a few spans wait for a batch, and many are sent immediately', async () => {
  const { clock, batches, add } = queueTo(() => Promise.resolve(undefined));
  add(3);
  expect(batches).toEqual([]);
  clock.advance(5_000);
  await settled();
  add(600);
  await settled();
  expect(batches).toEqual([3, 128, 128, 128, 128]);
  clock.advance(5_000);
  expect(batches).toEqual([3, 128, 128, 128, 128, 88]);
});

test('a collector that never responds neither exhausts memory nor blocks shutdown', async () => {
  const { clock, batches, queue, add } = queueTo(() => new Promise(() => {}));
  add(3000);
  expect([batches, queue.dropped]).toEqual([[128], 3000 - 2048]);
  const closed = queue.close();
  clock.advance(500);
  await closed;
  expect([queue.dropped, clock.pendingTimers]).toEqual([3000, 0]);
});

test('permanently rejected spans are not resent', async () => {
  const refusal = { spans: 2, reason: 'no such service' };
  const { clock, batches, told, queue, add } = queueTo(() => Promise.resolve(refusal));
  for (let i = 0; i < 3; i++) {
    add(2);
    clock.advance(5_000);
    await settled();
  }
  expect([batches, queue.dropped]).toEqual([[2, 2, 2], 6]);
  expect(told).toEqual(['failed to send spans to the trace collector; retrying']);
});
