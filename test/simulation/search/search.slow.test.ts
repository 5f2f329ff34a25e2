import { expect, test } from 'vitest';
import { CASES } from './cases.ts';
import { explore } from './search.ts';

test.each(Object.entries(CASES).filter(([, { isLong }]) => isLong !== true))(
  'no reachable state violates an invariant: %s',
  (_, one) => {
    const { states, violation } = explore(one);
    expect(violation).toBeUndefined();
    // Far fewer would mean that the replicas have stopped making progress.
    expect(states).toBeGreaterThan(500);
  },
);
