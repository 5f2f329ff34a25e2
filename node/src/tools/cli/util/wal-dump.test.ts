import { beforeEach, expect, test } from 'vitest';
import { SILENT_LOGGER } from '../../../foundation/base/index.ts';
import { MemoryDisk } from '../../../foundation/base/testing/memory-disk.ts';
import { realWorld } from '../../../foundation/platform/index.ts';
import { Wal } from '../../../store/storage/index.ts';
import { encode } from '../../../foundation/wire/index.ts';
import { Metadata } from '../../../foundation/wire/gen/etcdserver.ts';
import { ConfState, Entry, HardState } from '../../../foundation/wire/gen/raft.ts';
import { walLines } from './wal-dump.ts';

const DIRECTORY = '/data/member/wal';

let disk: MemoryDisk;
let wal: Wal;

beforeEach(async () => {
  disk = new MemoryDisk();
  await disk.makeDirectory('/data/member');
  const metadata = encode(Metadata, Metadata.create({ nodeId: 1n, clusterId: 2n }));
  wal = await Wal.create(disk, DIRECTORY, metadata, { logger: SILENT_LOGGER });
});

async function dump(): Promise<Record<string, unknown>[]> {
  const lines: Record<string, unknown>[] = [];
  const utility = { world: { ...realWorld(), disk }, logger: SILENT_LOGGER };
  for await (const line of walLines(utility, '/data', ''))
    lines.push(JSON.parse(line) as Record<string, unknown>); // each line is an object
  return lines;
}

test('the dump continues after a received snapshot, and still reports corruption', async () => {
  const save = async (...indexes: number[]): Promise<void> => {
    const entries = indexes.map((index) => Entry.create({ index, term: 1 }));
    await wal.save(HardState.create({ term: 1, commit: indexes.at(-1)! }), entries, true);
  };
  await save(1, 2, 3);
  await wal.saveSnapshot({ index: 50, term: 1, confState: ConfState.create() });
  await save(51, 52);
  await wal.close();
  const indexes = async () => (await dump()).map(({ index }) => index);
  expect(await indexes()).toEqual([undefined, 51, 52]);

  const path = `${DIRECTORY}/${(await disk.list(DIRECTORY))[0]!}`;
  disk.contentOf(path)[40]! ^= 1;
  await expect(indexes()).rejects.toThrow('is corrupt');
});

test('a v2 request written by etcd 3.5 is printed undecoded', async () => {
  // What etcd 3.5 wrote when it set the cluster version.
  const base64 = 'CITskN/Z1Oim3AESA1BVVBoKLzAvdmVyc2lvbiIFMy41LjAoADIAOABIAFAAWABgAGgAcAB4AIABAA==';
  const entry = Entry.create({ index: 1, term: 1, data: Buffer.from(base64, 'base64') });
  await wal.save(HardState.create({ term: 1, commit: 1 }), [entry], true);
  await wal.close();
  expect((await dump())[1]).toEqual({ index: 1, term: 1, type: 'normal', data: { base64 } });
});
