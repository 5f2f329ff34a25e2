import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Lease } from './lease.ts';

const step = fc.record({
  action: fc.constantFrom('attach', 'attach', 'detach', 'check', 'check', 'change permissions'),
  key: fc.nat(12),
  user: fc.nat(2),
});

test('a check of the new keys has the same result as one of all keys', async () => {
  const property = fc.property(fc.array(step, { maxLength: 100, size: 'max' }), (steps) => {
    const lease = new Lease(1n, 60, 0);
    for (let i = 0; i < 40; i++) lease.attach(`permitted ${i}`);
    let revision = 0;
    for (const { action, key, user } of steps) {
      const permits = (keys: Iterable<string>) => ![...keys].includes(`${(user + revision) % 13}`);
      if (action === 'attach' || action === 'detach') lease[action](`${key}`);
      else if (action === 'change permissions') revision++;
      else {
        const check = () =>
          lease.checkNewKeys(`${user}`, revision, (keys) => expect(permits(keys)).toBe(true));
        if (permits(lease.keys)) check();
        else expect(check).toThrow();
      }
    }
  });
  await fc.assert(property, { numRuns: 100 });
});

test('users who fill a lease in turn check each key a bounded number of times', () => {
  const lease = new Lease(1n, 60, 0);
  let checked = 0;
  for (let i = 0; i < 10_000; i++) {
    lease.checkNewKeys(`user ${i % 3}`, 1, (keys) => (checked += [...keys].length));
    lease.attach(`${i}`);
  }
  expect(checked / lease.keyCount).toBeLessThan(20);
});
