import { expect, test } from 'vitest';
import { SimpleTokens } from '../../auth/simple-tokens.ts';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { longText, retainedBytes } from '../../../foundation/platform/testing/retained-memory.ts';

test('the tokens of a user share one copy of the name', async () => {
  const tokens = new SimpleTokens(new FakeClock(), 10);
  const bytes = await retainedBytes(() => {
    for (let i = 0; i < 1000; i++) tokens.assign(`token.${i}`, longText('user', 32_000));
  });
  expect(tokens.size).toBe(1000);
  expect(bytes).toBeLessThan(4 * 1024 ** 2);
});
