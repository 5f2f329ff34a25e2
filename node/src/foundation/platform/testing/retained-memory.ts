// Measures what an object keeps alive, for tests of memory bounds.
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/** The memory that is still in use after `work`, which must fill something that the caller keeps. */
export async function retainedBytes(work: () => Promise<void> | void): Promise<number> {
  const before = await usedBytes();
  await work();
  return (await usedBytes()) - before;
}

async function usedBytes(): Promise<number> {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void; // the flag defines it
  // Weak references hold until the end of a task, and buffers are freed after a collection.
  for (let round = 0; round < 2; round++) {
    await new Promise(setImmediate);
    collect();
  }
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

/** A string that shares no memory with another, unlike the result of `repeat`. */
export const longText = (start: string, length: number): string =>
  Buffer.from(start.padEnd(length, 'x')).toString();
