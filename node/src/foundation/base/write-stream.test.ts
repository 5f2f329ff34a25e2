import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { concatBytes, equalBytes } from './bytes.ts';
import { MemoryDisk } from './testing/memory-disk.ts';
import { writeStream } from './write-stream.ts';

const MIB = 1024 * 1024;
const nextIteration = () => new Promise((resolve) => setImmediate(resolve));

async function* zeros(mebibytes: number): AsyncGenerator<Uint8Array> {
  const chunk = new Uint8Array(MIB);
  for (let i = 0; i < mebibytes; i++) yield chunk;
}

/** A file whose operations take a few event-loop iterations. One of each kind can fail. */
function slowFile(failing: { write?: number; sync?: number } = {}) {
  const state = { running: 0, write: 0, sync: 0, writtenBytes: 0, syncedBytes: 0, maxBacklog: 0 };
  const run = async (kind: 'write' | 'sync', iterations: number): Promise<void> => {
    const number = ++state[kind];
    state.running++;
    for (let i = 0; i < iterations; i++) await nextIteration();
    state.running--;
    if (number === failing[kind]) throw new Error(`${kind} failed`);
  };
  const writevAt = async (parts: readonly Uint8Array[]) => {
    await run('write', 1);
    state.writtenBytes += parts[0]!.length;
    state.maxBacklog = Math.max(state.maxBacklog, state.writtenBytes - state.syncedBytes);
  };
  const datasync = async () => {
    const covered = state.writtenBytes;
    await run('sync', 100);
    state.syncedBytes = covered;
  };
  return { state, writevAt, datasync };
}

test('the file and the observer receive the chunks, even if the source reuses its buffer', async () => {
  const sizes = fc.array(fc.constantFrom(0, 1, 65_536, MIB - 1, MIB, 2.5 * MIB), { maxLength: 5 });
  await fc.assert(
    fc.property(sizes, async (lengths) => {
      const disk = new MemoryDisk();
      const file = await disk.open('/file', 'create');
      const late = {
        datasync: () => file.datasync(),
        writevAt: (parts: readonly Uint8Array[], position: number) =>
          nextIteration().then(() => file.writevAt(parts, position)),
      };
      const reused = new Uint8Array(3 * MIB);
      async function* chunks() {
        for (const [i, length] of lengths.entries()) yield reused.subarray(0, length).fill(i + 1);
      }
      const expected = concatBytes(lengths.map((length, i) => new Uint8Array(length).fill(i + 1)));
      const observed = new Uint8Array(expected.length);
      const bytes = await writeStream(late, chunks(), (block, at) => observed.set(block, at));
      expect(bytes).toBe(expected.length);
      expect(equalBytes(disk.contentOf('/file'), expected)).toBe(true);
      expect(equalBytes(observed, expected)).toBe(true);
    }),
    { numRuns: 20 },
  );
});

test('writes continue during a sync, but at most 32 MiB are ever unsynced', async () => {
  const file = slowFile();
  await writeStream(file, zeros(100));
  expect(file.state.maxBacklog).toBe(32 * MIB);
});

test.each([{ write: 1 }, { write: 20 }, { write: 40 }, { sync: 1 }, { sync: 2 }])(
  'the failure %o is thrown once nothing is running',
  async (failing) => {
    const file = slowFile(failing);
    await expect(writeStream(file, zeros(40))).rejects.toThrow('failed');
    expect(file.state.running).toBe(0);
  },
);

test('a failure of the source is thrown once nothing is running', async () => {
  const file = slowFile();
  async function* breaking() {
    yield* zeros(18);
    throw new Error('connection reset');
  }
  await expect(writeStream(file, breaking())).rejects.toThrow('connection reset');
  expect(file.state.running).toBe(0);
});
