import { expect, test } from 'vitest';
import { ClientCounters } from './call-counters.ts';

test('calls are counted by version, and versions beyond the limit count as unknown', () => {
  const clients = new ClientCounters();
  clients.started(3007, 'unary');
  clients.started(3007, 'unary');
  clients.started(3007, 'bidiStream');
  clients.started(0, 'serverStream');
  expect([...clients.calls()]).toEqual([
    { version: 0, unary: 0, streams: 1 },
    { version: 3007, unary: 2, streams: 1 },
  ]);
  for (let version = 1; version <= 100; version++) clients.started(version, 'unary');
  const calls = [...clients.calls()];
  expect(calls).toHaveLength(16);
  expect(calls[0]).toEqual({ version: 0, unary: 86, streams: 1 });
});
