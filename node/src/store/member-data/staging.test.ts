// A staged restore is atomic, and the next start recovers from a crash at any point of the swap.
import { createHash } from 'node:crypto';
import {
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { SILENT_LOGGER, utf8FromText } from '../../foundation/base/index.ts';
import { realWorld } from '../../foundation/platform/index.ts';
import { Backend, MvccStore, ReadOnlyBackend } from '../storage/index.ts';
import { assertMovable } from './movable.ts';
import { markSuperseded, readGeneration, removeOldData, siblingPaths } from './siblings.ts';
import { commitStaged, dropStaged, finishRestore, stageRestore, stagedRestore } from './staging.ts';

const tools = { world: realWorld(), logger: SILENT_LOGGER };
const { disk } = tools.world;
let directory = '';
let dataDir = '';
let snapshot: Buffer = Buffer.alloc(0);

beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), 'binnacle-staging-'));
  dataDir = join(directory, 'data');
  mkdirSync(join(dataDir, 'member'), { recursive: true });
  writeFileSync(join(dataDir, 'member', 'present'), 'old data');
  snapshot = await makeSnapshot(join(directory, 'source'));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

/** Three keys, so revision 4. */
async function makeSnapshot(path: string): Promise<Buffer> {
  const { world, logger } = tools;
  const backend = await Backend.open(world, path, { logger });
  const store = await MvccStore.open(backend, { clock: world.clock, logger });
  for (const key of ['a', 'b', 'c']) {
    const txn = store.beginWrite();
    txn.put(utf8FromText(key), utf8FromText('v'), 0n);
    txn.end();
  }
  await store.close();
  await backend.close();
  const bytes = readFileSync(path);
  rmSync(path);
  return Buffer.concat([bytes, createHash('sha256').update(bytes).digest()]);
}

async function* inPieces(bytes: Buffer, size = 7_001): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
}

const sha256 = (bytes: Buffer): string => createHash('sha256').update(bytes).digest('hex');
const stage = (bytes = snapshot, name = 'm1', generation = 2) =>
  stageRestore(tools, dataDir, inPieces(bytes), {
    generation,
    name,
    members: 'm1=http://h1:2380,m2=http://h2:2380',
    token: 'new',
    revisionBump: 1_000,
    sha256: sha256(snapshot),
    bytes: snapshot.length,
  });
const finish = () => finishRestore({ ...tools, dataDir });
const hasOldData = () => readdirSync(join(dataDir, 'member')).includes('present');

test('nothing changes before the commit, and the next start after it has the restored data', async () => {
  const staged = await stage();
  expect(staged).toMatchObject({ generation: 2, revision: 1_004, state: 'staged' });
  expect(await finish()).toBeUndefined();
  expect(hasOldData()).toBe(true);
  expect(await commitStaged(disk, dataDir, 3, staged.clusterId)).toBe(false);
  expect(await commitStaged(disk, dataDir, 2, 'another restore')).toBe(false);
  expect(await commitStaged(disk, dataDir, 2, staged.clusterId)).toBe(true);
  expect(await finish()).toMatchObject({ generation: 2, clusterId: staged.clusterId });
  expect(hasOldData()).toBe(false);
  expect(await readGeneration(disk, dataDir)).toBe(2);
  expect(await stagedRestore(disk, dataDir)).toBeUndefined();
  const names = readdirSync(directory).sort();
  expect(names).toEqual(['data', 'generation', expect.stringMatching(/^old-2/)]);
  const old = readdirSync(join(directory, names[2] ?? '', 'member'));
  expect(old).toContain('present');
  const database = await ReadOnlyBackend.open(tools.world, join(dataDir, 'member/snap/db'));
  expect(database.bucketNames()).toContain('members');
  await database.close();
  expect(await finish()).toBeUndefined();
});

test('a restore is not staged if it would leave no space for the member’s log', async () => {
  const availableBytes = () => Promise.resolve(snapshot.length * 1.5);
  disk.availableBytes = availableBytes;
  try {
    await expect(stage()).rejects.toMatchObject({ code: 'ENOSPC' });
  } finally {
    delete disk.availableBytes;
  }
  expect(readdirSync(directory)).toEqual(['data']);
});

test('the next start removes a partially staged restore', async () => {
  mkdirSync(join(directory, 'staged-2', 'member'), { recursive: true });
  mkdirSync(join(directory, 'staged-for-later'));
  expect(await finish()).toBeUndefined();
  expect(readdirSync(directory).sort()).toEqual(['data', 'staged-for-later']);
});

test('both members of a restored cluster agree on it', async () => {
  const first = await stage(snapshot, 'm1');
  const second = await stage(snapshot, 'm2');
  expect(second.clusterId).toBe(first.clusterId);
  expect(second.memberId).not.toBe(first.memberId);
});

test('a crash between the two renames, or before the generation is written, is repaired', async () => {
  const staged = await stage();
  await commitStaged(disk, dataDir, 2, staged.clusterId);
  // Simulate a crash after the first rename.
  const { oldPrefix } = siblingPaths(disk, dataDir);
  renameSync(dataDir, `${oldPrefix}${staged.stagedAt}`);
  expect(await finish()).toMatchObject({ generation: 2 });
  expect(readdirSync(join(dataDir, 'member')).sort()).toEqual(['snap', 'wal']);
  // Simulate a crash after the second rename.
  rmSync(siblingPaths(disk, dataDir).generation);
  writeFileSync(
    siblingPaths(disk, dataDir).marker,
    JSON.stringify({ ...staged, state: 'committed' }),
  );
  expect(await finish()).toMatchObject({ generation: 2 });
  expect(await readGeneration(disk, dataDir)).toBe(2);
  expect(readdirSync(join(dataDir, 'member')).sort()).toEqual(['snap', 'wal']);
});

test.each([
  ['a changed byte', () => Buffer.concat([Buffer.from([snapshot[0]! ^ 1]), snapshot.subarray(1)])],
  ['a truncated end', () => snapshot.subarray(0, -100)],
  ['a missing digest', () => snapshot.subarray(0, -32)],
  ['nothing', () => Buffer.alloc(0)],
])('%s is rejected and leaves nothing behind', async (_, damaged) => {
  await expect(stage(damaged())).rejects.toThrow('SHA-256');
  expect(readdirSync(directory)).toEqual(['data']);
});

test('a member that is not in the list is rejected', async () => {
  await expect(stage(snapshot, 'm9')).rejects.toThrow('is not listed in --initial-cluster');
  expect(readdirSync(directory)).toEqual(['data']);
});

test('a data directory that cannot be renamed is rejected before anything changes', async () => {
  renameSync(dataDir, join(directory, 'elsewhere'));
  symlinkSync(join(directory, 'elsewhere'), dataDir);
  await expect(stage()).rejects.toThrow('is a symbolic link');
  expect(readdirSync(directory).sort()).toEqual(['data', 'elsewhere']);
  // A mount point on every system.
  await expect(assertMovable(disk, '/dev')).rejects.toThrow('start it with --data-dir /dev/data');
});

test('dropping keeps unrelated files next to the data', async () => {
  mkdirSync(join(directory, 'staged-for-later'));
  await stage();
  await dropStaged(disk, dataDir);
  expect(readdirSync(directory).sort()).toEqual(['data', 'staged-for-later']);
});

test('staging again replaces the staged restore; dropping removes it; a commit is final', async () => {
  await stage(snapshot, 'm1', 2);
  await stage(snapshot, 'm1', 3);
  expect(readdirSync(directory).sort()).toEqual(['data', 'staged-3', 'staged.json']);
  await dropStaged(disk, dataDir);
  expect(readdirSync(directory)).toEqual(['data']);
  const { clusterId } = await stage(snapshot, 'm1', 4);
  await commitStaged(disk, dataDir, 4, clusterId);
  await expect(dropStaged(disk, dataDir)).rejects.toThrow('cannot be canceled');
  await expect(stage(snapshot, 'm1', 5)).rejects.toThrow('cannot be canceled');
});

test('only superseded old data is removed, separately for members that share a directory', async () => {
  for (const name of ['2026-01-02', '2026-01-01', '2026-01-03', 'photos', 'z'])
    mkdirSync(join(directory, `old-${name}`));
  for (const name of ['2026-01-02', '2026-01-03', 'photos'])
    await markSuperseded(disk, join(directory, `old-${name}`));
  await removeOldData(disk, dataDir);
  expect(readdirSync(directory).sort()).toEqual([
    'data',
    'old-2026-01-01',
    'old-2026-01-03',
    'old-photos',
    'old-z',
  ]);
  expect(siblingPaths(disk, '/x/members/m1')).toMatchObject({
    generation: '/x/members/m1.generation',
    oldPrefix: '/x/members/m1.old-',
  });
});

test('the siblings of /data are found', async () => {
  const { stagedPrefix } = siblingPaths(disk, '/data');
  // Listed names are joined to their directory.
  expect(stagedPrefix).toBe(join(dirname(stagedPrefix), basename(stagedPrefix)));
});
