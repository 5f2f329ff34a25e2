// A compressed backup reads back exactly, or is reported as damaged.
import { buffer } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { zstdCompressSync } from 'node:zlib';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { compress, decompress } from './compression.ts';
import { seal, sealingKey } from './encryption.ts';
import { BackupError } from './errors.ts';
import { dataObject } from './manifest.ts';
import { streamOf } from './pieces.ts';
import { readSnapshot } from './read-backup.ts';
import { manifestAt, sha256Of } from './testing/manifests.ts';
import { MemoryDestination } from './testing/memory-destination.ts';

const MIB = 1024 ** 2;
const KEY = sealingKey(Buffer.alloc(32, 1));
const TIME = '2026-11-21T00:00:00Z';
const TEXT = Buffer.from('/registry/pods/default/web '.repeat(1_000));
const FRAME = zstdCompressSync(TEXT);
const DAMAGED = { code: 'Damaged' };

const whole = (stream: AsyncIterable<Uint8Array>): Promise<Buffer> => buffer(stream);

/** Runs of repeated bytes, so that frames have both literals and matches. */
const contents = fc
  .array(fc.tuple(fc.uint8Array({ minLength: 1, maxLength: 200 }), fc.nat(30_000)))
  .map((runs) => Buffer.concat(runs.map(([fill, bytes]) => Buffer.alloc(bytes, fill))));

const damages = fc.oneof(
  fc.nat().map((at) => (frame: Buffer) => frame.subarray(0, at % frame.length)),
  fc.uint8Array({ minLength: 1 }).map((junk) => (frame: Buffer) => Buffer.concat([frame, junk])),
  fc.constant((frame: Buffer) => Buffer.concat([frame, frame])),
  fc.tuple(fc.nat(), fc.nat(7)).map(([at, bit]) => (frame: Buffer) => {
    const flipped = Buffer.from(frame);
    flipped[at % frame.length]! ^= 1 << bit;
    return flipped;
  }),
);

/** The manifest describes `content` and `recorded`, and the destination holds `stored`. */
async function backupOf(content: Buffer, recorded: Buffer, stored: Buffer, isSealed = false) {
  const object = dataObject(manifestAt(TIME).name, isSealed, true);
  const destination = new MemoryDestination();
  await destination.put(object, stored);
  const manifest = manifestAt(TIME, {
    format: 2,
    compression: 'zstd',
    data: { object, bytes: recorded.length, sha256: sha256Of(recorded) },
    snapshot: { bytes: content.length, sha256: sha256Of(content) },
    encryption: isSealed ? { kind: 'AES-256-GCM-chunked', keyId: KEY.id } : null,
  });
  return { destination, read: () => whole(readSnapshot(destination, manifest, KEY, 0)) };
}

async function encoded(content: Buffer, isSealed: boolean): Promise<Buffer> {
  const frame = compress(streamOf(content));
  return whole(isSealed ? seal(frame, KEY, manifestAt(TIME).name) : frame);
}

test('any content reads back, also after an interrupted download', async () => {
  const property = fc.property(contents, fc.boolean(), async (content, isSealed) => {
    const stored = await encoded(content, isSealed);
    const { destination, read } = await backupOf(content, stored, stored, isSealed);
    destination.breaks.push(stored.length >> 1);
    expect((await read()).equals(content)).toBe(true);
  });
  await fc.assert(property, { seed: 1, numRuns: 25 });
});

test('any change to the stored object is reported as damage', async () => {
  const property = fc.property(
    contents,
    damages,
    fc.boolean(),
    async (content, damage, isSealed) => {
      const stored = await encoded(content, isSealed);
      const changed = damage(stored);
      const { read } = await backupOf(content, stored, changed, isSealed);
      await expect(read()).rejects.toMatchObject(DAMAGED);
    },
  );
  await fc.assert(property, { seed: 2, numRuns: 100 });
});

test('a bad frame with a matching checksum never yields other content', async () => {
  const property = fc.property(contents, damages, async (content, damage) => {
    const changed = damage(await encoded(content, false));
    const { read } = await backupOf(content, changed, changed);
    const result = await read().catch((error: unknown) => error);
    // Some bits of a frame's header do not affect its content.
    if (result instanceof Buffer) expect(result.equals(content)).toBe(true);
    else expect(result).toMatchObject(DAMAGED);
  });
  await fc.assert(property, { seed: 3, numRuns: 100 });
});

/** A frame without a content size, which holds one byte. */
const frameWithWindow = (log: number): Buffer =>
  Buffer.from([0x28, 0xb5, 0x2f, 0xfd, 0, (log - 10) << 3, 9, 0, 0, 65]);

test.each([
  ['unexpected end', FRAME.subarray(0, -1), TEXT.length],
  ['Trailing junk', Buffer.concat([FRAME, Buffer.from('junk')]), TEXT.length],
  ['Unknown frame', TEXT, TEXT.length],
  ['too much memory', frameWithWindow(24), 1],
  ['more than the 26999 bytes', FRAME, TEXT.length - 1],
  ['expands to 27000 bytes, but its manifest records 27001', FRAME, TEXT.length + 1],
])('the error names the object and the damage: %s', async (what, frame, bytes) => {
  await expect(whole(decompress(streamOf(frame), bytes, 'x.zst'))).rejects.toMatchObject({
    ...DAMAGED,
    message: expect.stringMatching(`x.zst is damaged: .*${what}`),
  });
});

test('a window of 8 MiB is accepted', async () => {
  expect(String(await whole(decompress(streamOf(frameWithWindow(23)), 1, 'x')))).toBe('A');
});

test('an endless expansion stops at the size in the manifest, and closes its source', async () => {
  const frame = zstdCompressSync(Buffer.alloc(16 * MIB));
  const closed = Promise.withResolvers<void>();
  async function* endless() {
    try {
      for (;;) yield frame;
    } finally {
      closed.resolve();
    }
  }
  let bytes = 0;
  const reading = async (): Promise<void> => {
    for await (const piece of decompress(endless(), 3 * MIB, 'x')) bytes += piece.length;
  };
  await expect(reading()).rejects.toMatchObject(DAMAGED);
  expect(bytes).toBeLessThanOrEqual(3 * MIB);
  await closed.promise;
});

const noiseOf = (bytes: number) => whole(seal(streamOf(Buffer.alloc(bytes)), KEY, 'x'));

test('a slow reader gets the right content, although the buffers are reused', async () => {
  async function* slowly(stream: AsyncIterable<Uint8Array>) {
    for await (const piece of stream) yield await sleep(5, piece);
  }
  const noise = await noiseOf(9 * MIB);
  const frame = await whole(slowly(compress(streamOf(noise))));
  const read = await whole(slowly(decompress(streamOf(frame), noise.length, 'x')));
  expect(read.equals(noise)).toBe(true);
});

test('compression reads only a few pieces ahead of its reader', async () => {
  const noise = await noiseOf(4 * MIB);
  let readBytes = 0;
  async function* source() {
    for (let n = 0; n < 64; n++) {
      readBytes += MIB;
      yield noise.subarray((n % 4) * MIB, ((n % 4) + 1) * MIB);
    }
  }
  let storedBytes = 0;
  for await (const piece of compress(source())) {
    storedBytes += piece.length;
    expect(readBytes - storedBytes).toBeLessThan(12 * MIB);
  }
});

test('a failure of the source is not mistaken for damage', async () => {
  const outage = new BackupError('Destination', 'the bucket is unreachable');
  async function* failing() {
    yield FRAME.subarray(0, 10);
    throw outage;
  }
  await expect(whole(decompress(failing(), TEXT.length, 'x'))).rejects.toBe(outage);
  await expect(whole(compress(failing()))).rejects.toBe(outage);
});
