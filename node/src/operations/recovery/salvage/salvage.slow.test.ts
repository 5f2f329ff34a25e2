// A salvage never invents data: every key has its true value, or is listed as lost.
import * as fc from 'fast-check';
import { expect, onTestFinished, test } from 'vitest';
import {
  SILENT_LOGGER,
  bytesFromLatin1 as bytes,
  latin1FromBytes,
} from '../../../foundation/base/index.ts';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { MemoryDisk } from '../../../foundation/base/testing/memory-disk.ts';
import { usedPages } from '../../../store/storage/backend/testing/raw-file.ts';
import { Backend, CheckpointTotals, MvccStore, Wal } from '../../../store/storage/index.ts';
import { decodeMeta, encodeMeta } from '../../../store/storage/backend/meta.ts';
import { NO_CHECKSUM } from '../../../store/storage/backend/checksum.ts';
import { encode } from '../../../foundation/wire/index.ts';
import { Metadata } from '../../../foundation/wire/gen/etcdserver.ts';
import { InternalRaftRequest } from '../../../foundation/wire/gen/raft-internal.ts';
import { DeleteRangeRequest, PutRequest } from '../../../foundation/wire/gen/rpc.ts';
import { Replay } from '../../../store/member-data/index.ts';
import { dataPaths } from '../../../store/server-flags/index.ts';
import { salvage } from './salvage.ts';

const logger = SILENT_LOGGER;
const MEMBERS = ['/a', '/b', '/c'].map((dataDir) => dataPaths({ dataDir, walDir: '' }));
const newRootPassword = async () => bytes('new hash');
const EXPECTED = new Map<string, string>();

const ENTRIES = Array.from({ length: 240 }, (_, i) => {
  const key = `key-${(i * 37) % 150}`;
  const value = `${i}-`.repeat(40);
  const isDeletion = i % 7 === 6;
  if (isDeletion) EXPECTED.delete(key);
  else EXPECTED.set(key, value);
  const request = isDeletion
    ? { deleteRange: DeleteRangeRequest.create({ key: bytes(key) }) }
    : { put: PutRequest.create({ key: bytes(key), value: bytes(value) }) };
  const data = encode(InternalRaftRequest, InternalRaftRequest.create(request));
  return { type: 0, term: 1, index: i + 1, data };
});

const worldOf = (disk: MemoryDisk) => ({
  disk,
  clock: new FakeClock(),
  random: { uint32: () => 0, bytes: (length: number) => new Uint8Array(length) },
});

/** Three members at different indexes and with different pages. The first has a checkpoint. */
async function sample(): Promise<Map<string, Uint8Array>> {
  const world = worldOf(new MemoryDisk());
  const files = new Map<string, Uint8Array>();
  for (const [n, { snapDir, database, walDir, checkpoint }] of MEMBERS.entries()) {
    await world.disk.makeDirectory(snapDir);
    for (const end of [31 + 11 * n, 150, 230 - 5 * n]) {
      const replay = await Replay.open(world, database, logger);
      await replay.apply(ENTRIES.slice(0, end));
      await replay.close();
    }
    const metadata = encode(Metadata, { nodeId: BigInt(n + 1), clusterId: 9n });
    const wal = await Wal.create(world.disk, walDir, metadata, { logger, segmentBytes: 65_536 });
    await wal.save({ term: 1, vote: 1n, commit: 230 }, ENTRIES, true);
    await wal.close();
    const paths = [database, ...(await world.disk.list(walDir)).map((one) => `${walDir}/${one}`)];
    if (n === 0) {
      const options = { path: checkpoint, minDatabaseBytes: 4096, totals: new CheckpointTotals() };
      const backend = await Backend.open(world, database, { logger, checkpoint: options });
      const store = await MvccStore.open(backend, { clock: world.clock, logger });
      await store.compactionEnd;
      await store.close();
      await backend.close();
      paths.push(checkpoint);
    }
    for (const path of paths) files.set(path, world.disk.contentOf(path).slice());
  }
  return files;
}

const FILES = await sample();

type Harm = (pages: ReturnType<typeof usedPages>, member: number) => void;

async function salvaged(count: number, harm: Harm, without = '') {
  const world = worldOf(new MemoryDisk());
  for (const [path, original] of FILES) {
    const content = original.slice();
    const member = MEMBERS.findIndex(({ database }) => database === path);
    if (member >= 0) harm(usedPages(content), member);
    if (path !== without) world.disk.setContent(path, content);
  }
  const result = await salvage({ world, logger, newRootPassword }, MEMBERS.slice(0, count), '/out');
  const replay = await Replay.open(world, '/out', logger);
  const { kvs: keyValues } = replay.store.range(bytes('key'), bytes('kez'));
  const keys = new Map(keyValues.map((kv) => [latin1FromBytes(kv.key), latin1FromBytes(kv.value)]));
  await replay.close();
  const wrong = [...new Set([...keys.keys(), ...EXPECTED.keys()])].filter(
    (key) => keys.get(key) !== EXPECTED.get(key),
  );
  const listed = result.lost.keys.map(({ key }) => latin1FromBytes(key));
  return { ...result, wrong: wrong.sort(), listed: listed.sort() };
}

const leavesOf = (pages: ReturnType<typeof usedPages>) =>
  pages.filter(({ page, bucket }) => page.isLeaf && bucket === 'key').map(({ page }) => page);

test('one flipped bit in any page of a single member loses nothing', async () => {
  await fc.assert(
    fc.property(fc.nat(), fc.nat(4079 * 8), async (n, bit) => {
      const result = await salvaged(1, (pages) => {
        pages[n % pages.length]!.page.bytes[16 + (bit >>> 3)]! ^= 1 << (bit & 7);
      });
      expect(result).toMatchObject({ wrong: [], gaps: [], warnings: [], correctedPages: 1 });
    }),
    { numRuns: 15 },
  );
});

test('with a checkpoint, every key that differs is listed, whichever page is lost', async () => {
  const count = usedPages(FILES.get(MEMBERS[0]!.database)!).length;
  let lostKeys = 0;
  for (let n = 0; n < count; n++) {
    const { wrong, listed } = await salvaged(1, (pages) => pages[n]!.page.bytes.fill(0));
    expect(listed, `page ${n}`).toEqual(expect.arrayContaining(wrong));
    lostKeys += wrong.length;
  }
  expect(lostKeys).toBeGreaterThan(20);
});

test('without a checkpoint, the damaged page itself names its keys', async () => {
  const harm: Harm = (pages) => leavesOf(pages)[5]!.value(1).fill(88, 30, 40);
  const { wrong, listed, lost } = await salvaged(1, harm, MEMBERS[0]!.checkpoint);
  expect(wrong.length).toBeGreaterThan(0);
  expect(listed).toEqual(expect.arrayContaining(wrong));
  expect(lost.isExact).toBe(false);
});

test('three members that are damaged in different places make a whole', async () => {
  const result = await salvaged(3, (pages, member) => {
    for (const at of [1, 2].map((n) => 3 * member + n)) leavesOf(pages)[at]!.bytes.fill(0);
    if (member === 0) pages[0]!.page.bytes.fill(7, 20, 60);
  });
  expect(result).toMatchObject({ wrong: [], gaps: [], warnings: [] });
});

test('whatever is damaged on three members, data differs only if a loss is reported', async () => {
  const hits = fc.array(fc.tuple(fc.nat(2), fc.nat(), fc.nat(4000)), {
    minLength: 4,
    maxLength: 24,
  });
  await fc.assert(
    fc.property(hits, async (chosen) => {
      const { wrong, gaps, warnings } = await salvaged(3, (pages, member) => {
        for (const [, n, at] of chosen.filter(([one]) => one === member))
          pages[n % pages.length]!.page.bytes.fill(85, at % 2000, at);
      });
      if (gaps.length + warnings.length === 0) expect(wrong).toEqual([]);
    }),
    { numRuns: 30 },
  );
});

/**
 * Salvages a member with authentication, 200 users and 400 leases, whose last two commits share
 * those pages.
 */
async function salvagedState(harm: (content: Uint8Array) => void) {
  const world = worldOf(new MemoryDisk());
  const { snapDir, database } = MEMBERS[0]!;
  await world.disk.makeDirectory(snapDir);
  const original = await Replay.open(world, database, logger);
  const { users } = original.auth.records;
  for (const name of ['root', ...Array.from({ length: 199 }, (_, i) => `app-${100 + i}`)])
    users.set(name, { ...users.blank(name), password: bytes('x'.repeat(60)), roles: [name] });
  original.auth.enable();
  const write = original.store.beginWrite();
  for (let id = 1n; id <= 400n; id++)
    write.put(bytes(`k${id}`), bytes('v'), original.leaseTable.grant(id, 60).id);
  write.end();
  await original.close();
  for (const end of [1, 2]) {
    const replay = await Replay.open(world, database, logger);
    await replay.apply(ENTRIES.slice(0, end));
    await replay.close();
  }
  const content = world.disk.contentOf(database).slice();
  harm(content);
  world.disk.setContent(database, content);
  const { warnings } = await salvage({ world, logger, newRootPassword }, [MEMBERS[0]!], '/out');
  const replay = await Replay.open(world, '/out', logger);
  onTestFinished(() => replay.close());
  return { auth: replay.auth, leaseTable: replay.leaseTable, warnings: warnings.join('\n') };
}

const damageLeaf = (name: string, at: number) => (content: Uint8Array) => {
  const leaves = usedPages(content).filter(({ page, bucket }) => page.isLeaf && bucket === name);
  leaves.at(at)!.page.value(0).fill(88);
};

test.each([
  ['other users', 0, 'x'.repeat(60)],
  ['root', -1, 'new hash'],
])('a damaged page with %s loses only its users, and root can log in', async (_, at, hash) => {
  const { auth, warnings } = await salvagedState(damageLeaf('authUsers', at));
  expect(auth.isEnabled).toBe(true);
  expect(latin1FromBytes(auth.passwordOf('root').hash)).toBe(hash);
  expect(auth.hasRole('root', 'root')).toBe(true);
  const named = warnings.match(/app-\d+/g) ?? [];
  expect(named.length).toBeLessThan(50);
  expect(new Set([...named, ...auth.usernames()]).size).toBe(200);
});

test('the keys of a lost lease still have a lease', async () => {
  const { leaseTable, warnings } = await salvagedState(damageLeaf('lease', 0));
  expect(leaseTable.leaseCount).toBe(400);
  expect([1n, 400n].map((id) => leaseTable.lookup(id)?.ttlSeconds)).toEqual([3_600, 60]);
  expect(warnings).toContain('granted again');
});

test('authentication stays enabled if its setting is lost', async () => {
  const { auth, warnings } = await salvagedState((content) => {
    for (const { index } of latin1FromBytes(content).matchAll(/authEnabled/g))
      content.fill(88, index, index + 12);
  });
  expect(warnings).toContain('the authentication setting is lost');
  expect([auth.isEnabled, auth.usernames().length]).toEqual([true, 200]);
});

test('authentication stays enabled if its setting and all users are lost', async () => {
  const { auth, warnings } = await salvagedState((content) => {
    for (const { index } of latin1FromBytes(content).matchAll(/authEnabled|app-\d|root/g))
      content.fill(0, index - (index % 4096), index - (index % 4096) + 4096);
  });
  expect(warnings).toContain('root was lost');
  expect([auth.isEnabled, auth.usernames()]).toEqual([true, ['root']]);
});

test('a page without a checksum is reported as unverified', async () => {
  const { warnings } = await salvagedState((content) => {
    for (const id of [0, 1]) {
      const meta = decodeMeta(content.subarray(id * 4096));
      if (typeof meta === 'string') throw new Error(meta);
      content.set(
        encodeMeta({ ...meta, root: { ...meta.root, checksum: NO_CHECKSUM } }, id),
        id * 4096,
      );
    }
  });
  expect(warnings).toContain('pages have no checksum');
});
