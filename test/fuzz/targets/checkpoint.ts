// An index checkpoint can only cost time: the store opens whatever the file contains, and damage
// that the checksums can detect does not change what it holds.
import { concatBytes, utf8FromText } from '../../../node/src/foundation/base/index.ts';
import { MemoryDisk } from '../../../node/src/foundation/base/testing/memory-disk.ts';
import {
  encodeFrames,
  FILE_START,
  readFrames,
  type Frame,
} from '../../../node/src/store/storage/backend/checkpoint-format.ts';
import {
  CHECKPOINT,
  describeStore,
  openStore,
} from '../../../node/src/store/storage/mvcc/testing/checkpointed-store.ts';
import type { Target } from '../engine/target.ts';
import { Parts, expectSame, partOf } from './input.ts';

const SETTINGS = { minDatabaseBytes: 4096 };
/** The first byte selects whether the rest is the file, or frames that get valid checksums. */
const RAW = 0;
const FRAMED = 1;

const original = new MemoryDisk();
const writer = await openStore(original, SETTINGS);
for (let i = 0; i < 12; i++) {
  const txn = writer.store.beginWrite();
  txn.put(utf8FromText(`key-${i % 5}`), new Uint8Array(i * 150), BigInt(i % 3));
  if (i % 4 === 3) txn.deleteRange(utf8FromText('key-1'), undefined);
  txn.end();
  if (i === 8) await writer.store.compact(6);
  await writer.backend.commitNow();
  await writer.store.compactionEnd;
}
await writer.close();
const expected = await describeStore(await openStore(original.clone()));
const file = await original.open(CHECKPOINT, 'read');
const framed: Uint8Array[] = [];
for (const { kind, body } of readFrames(file, file.size()))
  framed.push(Uint8Array.of(kind), partOf(body));

function withChecksums(parts: Parts): Uint8Array {
  const frames: Frame[] = [];
  while (!parts.isEmpty) frames.push({ kind: parts.byte(), body: parts.part() });
  return concatBytes(encodeFrames(frames, FILE_START).parts);
}

async function run(input: Uint8Array): Promise<void> {
  const parts = new Parts(input);
  const isRaw = parts.byte() % 2 === RAW;
  const disk = original.clone();
  disk.setContent(CHECKPOINT, isRaw ? parts.rest() : withChecksums(parts));
  const opened = await openStore(disk, SETTINGS);
  const { loaded, discarded } = opened.totals;
  expectSame('loaded or discarded', loaded + discarded, 1);
  if (isRaw) expectSame('store', await describeStore(opened), expected);
  await opened.close();
  expectSame('open files', disk.openFiles, 0);
}

const seeds = (): Uint8Array[] => [
  concatBytes([Uint8Array.of(RAW), original.contentOf(CHECKPOINT)]),
  concatBytes([Uint8Array.of(FRAMED), ...framed]),
];

export const target: Target = { name: 'checkpoint', run, seeds, maxBytes: 2048 };
