import { Duplex } from 'node:stream';
import { describe, expect, test } from 'vitest';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { Output, SLAB_BYTES, SMALL_SLAB_BYTES, outputMemory } from './output.ts';

/** Simulates a slow peer: retains written buffers by reference until `takeAll`. */
class SlowSocket extends Duplex {
  readonly taken: Buffer[] = [];
  private pending: (() => void)[] = [];

  override _read(): void {}

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    this.pending.push(() => {
      this.taken.push(Buffer.from(chunk));
      done();
    });
  }

  async takeAll(): Promise<void> {
    while (this.pending.length > 0) {
      this.pending.shift()?.();
      await new Promise((resolve) => setImmediate(resolve));
    }
  }
}

/** Tracks the slabs taken from the pools and those not yet released. */
function countingPool() {
  const memory = outputMemory(new FakeClock());
  const counted = { memory, taken: [] as number[], made: new Set(), lent: new Set() };
  for (const pool of Object.values(memory)) {
    const take = pool.take.bind(pool);
    const give = pool.release.bind(pool);
    pool.take = () => {
      const slab = take();
      counted.taken.push(slab.length);
      counted.made.add(slab);
      counted.lent.add(slab);
      return slab;
    };
    pool.release = (slab) => {
      expect(counted.lent.delete(slab)).toBe(true);
      give(slab);
    };
  }
  return counted;
}

function setUp() {
  const socket = new SlowSocket({ writableHighWaterMark: 1 << 30 });
  const pool = countingPool();
  const output = new Output(socket, pool.memory);
  const place = (value: number, bytes: number): void => {
    output.reserve(bytes).fill(value, output.at, output.at + bytes);
    output.placed(bytes);
  };
  return { socket, pool, output, place };
}

describe('output', () => {
  test('is written in the order it was pushed and placed', async () => {
    const { socket, output, place } = setUp();
    output.push(Buffer.alloc(10, 1));
    place(2, 5000);
    output.push(Buffer.alloc(10, 3));
    output.push(Buffer.alloc(20_000, 4));
    place(5, SLAB_BYTES);
    place(6, 10);
    const sizes = [10, 5000, 10, 20_000, SLAB_BYTES, 10];
    expect(output.bytes).toBe(sizes.reduce((sum, size) => sum + size));
    output.write();
    expect(output.bytes).toBe(0);
    await socket.takeAll();
    const expected = Buffer.concat(sizes.map((size, i) => Buffer.alloc(size, i + 1)));
    expect(Buffer.concat(socket.taken).equals(expected)).toBe(true);
  });

  test('notifies waiters after the write, or on close if the socket fails first', async () => {
    const { socket, output } = setUp();
    const lent = Buffer.alloc(100_000, 1);
    let given = 0;
    output.push(lent.subarray(0, 50_000));
    output.write();
    output.push(lent.subarray(50_000));
    output.afterWrite(() => given++);
    output.write();
    await new Promise((resolve) => setImmediate(resolve));
    expect(given).toBe(0);
    await socket.takeAll();
    expect(given).toBe(1);
    output.push(lent);
    output.afterWrite(() => given++);
    output.write();
    socket.on('error', () => undefined);
    socket.destroy(new Error('gone'));
    await new Promise((resolve) => setImmediate(resolve));
    expect(given).toBe(1);
    output.push(lent);
    output.afterWrite(() => given++);
    output.closed();
    expect(given).toBe(3);
    output.afterWrite(() => given++);
    expect(given).toBe(4);
    await socket.takeAll();
    expect(given).toBe(4);
  });

  test('notifies waiters immediately if there is nothing to write', () => {
    const { output } = setUp();
    let given = 0;
    output.afterWrite(() => given++);
    expect(given).toBe(1);
  });

  test('is not overwritten while the socket references it', async () => {
    const { socket, output, place } = setUp();
    for (let value = 1; value <= 5; value++) {
      place(value, 6000);
      output.write();
    }
    await socket.takeAll();
    const expected = Buffer.concat([1, 2, 3, 4, 5].map((value) => Buffer.alloc(6000, value)));
    expect(Buffer.concat(socket.taken).equals(expected)).toBe(true);
  });

  test('of a few bytes uses a small slab, which is reused after the write', async () => {
    const { socket, pool, output, place } = setUp();
    place(1, 100);
    output.push(Buffer.alloc(50, 2));
    output.write();
    place(3, 100);
    output.write();
    expect(pool.taken).toEqual([SMALL_SLAB_BYTES, SMALL_SLAB_BYTES]);
    await socket.takeAll();
    place(4, 100);
    output.write();
    await socket.takeAll();
    place(5, 100);
    output.write();
    expect(pool.taken).toHaveLength(4);
    expect(pool.made.size).toBe(2);
    await socket.takeAll();
    const sizes = [100, 50, 100, 100, 100];
    const expected = Buffer.concat(sizes.map((size, i) => Buffer.alloc(size, i + 1)));
    expect(Buffer.concat(socket.taken).equals(expected)).toBe(true);
  });

  test('releases each slab once if the socket closes before it is written', async () => {
    const { socket, pool, output, place } = setUp();
    for (const bytes of [100, 50_000]) {
      place(1, bytes);
      output.write();
    }
    place(2, 100);
    expect(pool.lent.size).toBe(3);
    output.closed();
    place(3, 100);
    expect(pool.lent.size).toBe(0);
    await socket.takeAll();
    expect(pool.taken).toHaveLength(3);
  });

  test('that outgrows a small slab continues in a large one', async () => {
    const { socket, pool, output, place } = setUp();
    for (let value = 1; value <= 30; value++) place(value, 1000);
    output.write();
    expect(pool.taken).toEqual([SMALL_SLAB_BYTES, SLAB_BYTES]);
    await socket.takeAll();
    const expected = Buffer.concat(Array.from({ length: 30 }, (_, i) => Buffer.alloc(1000, i + 1)));
    expect(Buffer.concat(socket.taken).equals(expected)).toBe(true);
  });
});
