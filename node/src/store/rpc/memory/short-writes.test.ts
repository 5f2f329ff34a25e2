import { once } from 'node:events';
import { Writable } from 'node:stream';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { limitWrites } from './short-writes.ts';

test('any writes arrive in order, in pieces within the limit', async () => {
  const parts = fc.array(
    fc.oneof(fc.string({ size: 'medium' }), fc.uint8Array({ size: 'medium' })),
  );
  const holds = async (written: (string | Uint8Array)[], writeBytes: number): Promise<void> => {
    const pieces: Buffer[] = [];
    const take = (chunks: (string | Uint8Array)[], done: () => void): void => {
      pieces.push(Buffer.concat(chunks.map((chunk) => Buffer.from(chunk))));
      queueMicrotask(done);
    };
    const socket = new Writable({
      decodeStrings: false,
      write: (chunk: string | Buffer, _encoding, done) => take([chunk], done),
      writev: (chunks, done) =>
        take(
          chunks.map(({ chunk }) => chunk as string | Buffer),
          done,
        ),
    });
    limitWrites(socket, { writeBytes });
    for (const part of written) socket.write(part);
    await once(socket.end(), 'finish');
    expect(Buffer.concat(pieces)).toEqual(Buffer.concat(written.map((part) => Buffer.from(part))));
    expect(pieces.filter(({ length }) => length > writeBytes)).toEqual([]);
  };
  await fc.assert(fc.property(parts, fc.integer({ min: 1, max: 150 }), holds));
});
