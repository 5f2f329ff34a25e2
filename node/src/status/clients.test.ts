import { expect, test } from 'vitest';
import { NO_CLIENT_STATE } from '../kubernetes/index.ts';
import { clientStatuses } from './clients.ts';

test('a client is ready only as long as it is being checked', () => {
  const report = { checkedAtMs: 0, clients: [{ name: 'shop', problem: '' }] };
  const after = (minutes: number) =>
    clientStatuses({ ...NO_CLIENT_STATE, users: { shop: 'shop.2' }, report }, minutes * 60_000);
  expect(after(7)).toMatchObject([{ summary: 'shop: ready (user shop.2)' }]);
  expect(after(16)).toMatchObject([
    { state: 'unknown', summary: 'shop: not checked for 16 minutes' },
  ]);
});
