import { afterEach, expect, test, vi } from 'vitest';
import {
  Crc32cStream,
  EMPTY_BYTES,
  bytesFromLatin1,
  crc32c,
} from '../../../foundation/base/index.ts';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { MemoryDisk } from '../../../foundation/base/testing/memory-disk.ts';
import { numbered, openBackend } from './testing/backend-world.ts';

const RECORDS = 5000;

afterEach(() => void vi.restoreAllMocks());

test('the hash covers every record but the ignored ones, a page at a time', async () => {
  const backend = await openBackend({ disk: new MemoryDisk(), clock: new FakeClock() });
  backend.createBucket('meta');
  for (let i = 0; i < RECORDS; i++) backend.bucket('key').append(numbered(i), numbered(i % 7));
  for (const name of ['a', 'term', 'z'])
    backend.bucket('meta').put(bytesFromLatin1(name), numbered(1));
  let expected = 0;
  for (const name of ['key', 'meta']) {
    expected = crc32c(expected, bytesFromLatin1(name));
    backend.bucket(name).forEach(EMPTY_BYTES, undefined, (key, value) => {
      if (String.fromCharCode(...key) !== 'term') expected = crc32c(crc32c(expected, key), value);
    });
  }
  const adds = vi.spyOn(Crc32cStream.prototype, 'add');
  expect(await backend.hash()).toBe(expected);
  expect(adds.mock.calls.length).toBeLessThan(RECORDS / 10);
  await backend.close();
});
