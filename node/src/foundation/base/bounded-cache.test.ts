import { expect, test } from 'vitest';
import { BoundedCache } from './bounded-cache.ts';

const keysOf = (cache: BoundedCache<number>): string[] => [...cache].map(([key]) => key.charAt(0));

test('starts over when its keys and values no longer fit', () => {
  const cache = new BoundedCache<number>(10_000, (bytes) => bytes);
  cache.set('a'.repeat(2000), 0);
  cache.set('b', 4000);
  expect(keysOf(cache)).toEqual(['a', 'b']);
  cache.set('c', 4000);
  expect(keysOf(cache)).toEqual(['c']);
  expect(cache.get('c')).toBe(4000);
});

test('a replaced or deleted entry returns its bytes', () => {
  const cache = new BoundedCache<number>(10_000, (bytes) => bytes);
  cache.set('a', 4000);
  for (let i = 0; i < 10; i++) cache.set('b', 4000);
  cache.delete('b');
  cache.set('c', 4000);
  expect(keysOf(cache)).toEqual(['a', 'c']);
});
