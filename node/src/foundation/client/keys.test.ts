import { expect, test } from 'vitest';
import { prefixEnd } from './keys.ts';

test('prefixEnd does not modify its argument, even a Buffer from the server', () => {
  // gRPC returns Buffers, whose `slice` shares their memory.
  const prefix = Buffer.from('jobs/');
  expect(Buffer.from(prefixEnd(prefix)).toString()).toBe('jobs0');
  expect(prefix.toString()).toBe('jobs/');
});
