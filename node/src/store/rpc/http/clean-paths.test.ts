import { expect, test } from 'vitest';
import { cleanPath } from './clean-paths.ts';

// The expected values are etcd 3.7.3's.
test.each([
  ['//v3/kv/range', '/v3/kv/range'],
  ['/v3//kv/range', '/v3/kv/range'],
  ['/v3/kv/../kv/range', '/v3/kv/range'],
  ['/v3/kv/range//', '/v3/kv/range/'],
  ['/./health', '/health'],
  ['/../../health', '/health'],
  ['//', '/'],
  ['/v3', '/v3/'],
  ['/v3/kv/range', '/v3/kv/range'],
  ['/v3/kv/range/', '/v3/kv/range/'],
  ['/a..b/.c', '/a..b/.c'],
  ['/', '/'],
  ['*', '*'],
])('%s is cleaned to %s', (path, clean) => {
  expect(cleanPath(path)).toBe(clean);
});
