import { expect, test, vi } from 'vitest';
import { Crc32cStream, crc32c } from './crc.ts';
import { utf8FromText } from './text.ts';

test('matches the check value of the Castagnoli polynomial and the vectors of RFC 3720 B.4', () => {
  expect(crc32c(0, utf8FromText('123456789'))).toBe(0xe3069283);
  expect(crc32c(0, new Uint8Array(32))).toBe(0x8a9136aa);
  expect(crc32c(0, new Uint8Array(32).fill(0xff))).toBe(0x62a8ab43);
  expect(
    crc32c(
      0,
      Uint8Array.from({ length: 32 }, (_, i) => i),
    ),
  ).toBe(0x46dd794e);
});

test('can be computed incrementally over chunks of any size', () => {
  const bytes = Uint8Array.from({ length: 100 }, (_, i) => (i * 37) & 0xff);
  for (let cut = 0; cut <= 100; cut++) {
    expect(crc32c(crc32c(0, bytes, 0, cut), bytes, cut)).toBe(crc32c(0, bytes));
  }
});

function bitwise(bytes: Uint8Array): number {
  let crc = 0xffffffff;
  for (const byte of bytes) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ 0x82f63b78 : crc >>> 1;
  }
  return ~crc >>> 0;
}

const noise = Uint8Array.from({ length: 40_000 }, (_, i) => (i * 167 + (i >>> 3)) & 0xff);

test('does not depend on the input’s alignment or length', () => {
  const short = [0, 1, 7, 129, 600, 1023, 1024, 1025, 1026, 1031, 1032, 1151, 1700];
  // Long input is folded in 16 KiB chunks; a remainder under 1 KiB is not folded.
  const long = [4096, 16_383, 16_384, 16_385, 17_407, 17_408, 39_991];
  for (let offset = 0; offset < 9; offset++) {
    for (const length of [...short, ...long]) {
      const bytes = noise.subarray(offset, offset + length);
      expect(crc32c(0, bytes)).toBe(bitwise(bytes));
      expect(crc32c(0, noise, offset, offset + length)).toBe(bitwise(bytes));
    }
  }
});

test('can be computed incrementally over long chunks', () => {
  const whole = bitwise(noise);
  for (const cut of [1, 1024, 5000, 20_000, 39_000]) {
    expect(crc32c(crc32c(0, noise, 0, cut), noise, cut)).toBe(whole);
  }
});

/** Adds 3 MB in pieces of many lengths, and checks the value after each. */
function checkStream(stream: Crc32cStream): void {
  const lengths = [0, 1, 3, 17, 290, 700, 4096, 10_000, 16_384, 16_385, 39_000];
  let expected = 0;
  for (let i = 0; i < 400; i++) {
    const start = i;
    const end = i + lengths[(i * 7) % lengths.length]!;
    stream.add(noise, start, end);
    expected = crc32c(expected, noise, start, end);
    expect(stream.value).toBe(expected);
  }
}

test('a stream has the CRC of its pieces', () => {
  checkStream(new Crc32cStream());
});

test('a part of bytes with a known CRC counts like any other piece', () => {
  const stream = new Crc32cStream();
  stream.add(new Uint8Array(2 << 20));
  let expected = stream.value;
  for (let i = 0; i < 300; i++) {
    const start = (i * 7) % 90;
    const length = (i * 131) % 30_000;
    const padding = (i * 61) % 5000;
    const page = noise.slice(i, i + start + length + padding);
    if (i % 5 !== 0) page.fill(0, start + length);
    stream.addPart(page, start, start + length, crc32c(0, page) | 0);
    expected = crc32c(expected, page, start, start + length);
    expect(stream.value).toBe(expected);
  }
});

test('a part that only zeros follow is not read', () => {
  const page = noise.slice(0, 4096).fill(0, 3000);
  const crcOfAll = crc32c(0, page);
  const expected = crc32c(0, page, 32, 3000);
  const stream = new Crc32cStream();
  stream.addPart(page.fill(1, 32, 3000), 32, 3000, crcOfAll);
  expect(stream.value).toBe(expected);
});

test('gives the same result without WebAssembly', async () => {
  vi.stubGlobal('WebAssembly', undefined);
  vi.resetModules();
  const { crc32c: byTables, Crc32cStream: StreamByTables } = await import('./crc.ts');
  const crc = byTables(0, noise);
  checkStream(new StreamByTables());
  vi.unstubAllGlobals();
  expect(crc).toBe(bitwise(noise));
});
