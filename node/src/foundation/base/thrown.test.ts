import { expect, test } from 'vitest';
import { isDiskFull } from './thrown.ts';

test('a full disk is detected in an error’s cause', () => {
  const full = Object.assign(new Error('ENOSPC: no space left on device, write'), {
    code: 'ENOSPC',
  });
  expect(isDiskFull(full)).toBe(true);
  expect(isDiskFull(new Error('failed to write the log', { cause: full }))).toBe(true);
  expect(isDiskFull(new Error('failed to write the log'))).toBe(false);
  expect(isDiskFull('ENOSPC')).toBe(false);
});
