import { expect, test } from 'vitest';
import { whileReachable } from './while-reachable.ts';

/** A client whose member responds `responses` times and then fails. */
function clientOf(responses: number) {
  const status = () =>
    responses-- > 0 ? Promise.resolve() : Promise.reject(new Error('no connection'));
  return { maintenance: { status } };
}

test('work is aborted when the member becomes unreachable', async () => {
  const endless = (signal: AbortSignal) =>
    new Promise((_, reject) => {
      signal.addEventListener('abort', () => reject(signal.reason as Error));
    });
  await expect(whileReachable(clientOf(2), 'm1', endless, 1)).rejects.toThrow('no connection');
});

test('work that finishes in time is not aborted', async () => {
  expect(await whileReachable(clientOf(Infinity), 'm1', () => Promise.resolve('hash'), 1)).toBe(
    'hash',
  );
});
