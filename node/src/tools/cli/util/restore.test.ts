// Snapshot status, restore and check on the real disk.
import { createHash } from 'node:crypto';
import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { EMPTY_BYTES, textFromUtf8, utf8FromText } from '../../../foundation/base/index.ts';
import { ConsistentIndex } from '../../../store/apply/index.ts';
import { Backend, MvccStore, ReadOnlyBackend, Wal } from '../../../store/storage/index.ts';
import { loadSnapshot } from '../../../store/storage/snapshot/testing/load.ts';
import { runProgram } from '../../terminal/commands.ts';
import { UTIL } from '../util.ts';
import { check } from './check.ts';
import { hashKvOfFile } from './hash-kv.ts';
import {
  restoreSnapshot,
  type RestoreOptions,
} from '../../../operations/recovery/offline/restore-snapshot.ts';
import { snapshotStatus } from './snapshot-status.ts';
import { zipOf } from '../../../operations/recovery/testing/zip-writer.ts';
import { walLines } from './wal-dump.ts';
import { tool } from '../../../operations/recovery/offline/world.ts';

const utility = tool();
let directory = '';
let database = '';
let snapshot = '';
let liveHash = 0;

beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), 'binnacle-util-'));
  database = join(directory, 'db');
  snapshot = join(directory, 'snapshot');
  liveHash = await writeDatabase(database);
  const bytes = readFileSync(database);
  writeFileSync(snapshot, Buffer.concat([bytes, createHash('sha256').update(bytes).digest()]));
});

afterEach(() => rmSync(directory, { recursive: true, force: true }));

/**
 * Five revisions: a and b are put, b is deleted, a is put again, c is put. Returns the store's own
 * hash.
 */
async function writeDatabase(path: string): Promise<number> {
  const { world, logger } = utility;
  const backend = await Backend.open(world, path, { logger });
  const store = await MvccStore.open(backend, { clock: world.clock, logger });
  const write = (change: (txn: ReturnType<MvccStore['beginWrite']>) => void) => {
    const txn = store.beginWrite();
    change(txn);
    txn.end();
  };
  const put = (key: string) => write((txn) => txn.put(utf8FromText(key), utf8FromText('v'), 0n));
  put('a');
  put('b');
  write((txn) => txn.deleteRange(utf8FromText('b'), undefined));
  put('a');
  put('c');
  const meta = backend.bucket('meta');
  meta.put(utf8FromText('storageVersion'), utf8FromText('3.7.0'));
  // Belongs to the cluster that the snapshot came from.
  backend
    .bucket('members')
    .put(utf8FromText('aa'), utf8FromText('{"id":170,"peerURLs":["http://old:1"]}'));
  backend.bucket('members_removed').put(utf8FromText('bb'), utf8FromText('removed'));
  const consistentIndex = new ConsistentIndex();
  consistentIndex.set(1000, 7);
  consistentIndex.write(meta);
  const { hash } = await store.hashKv(0);
  await store.close();
  await backend.close();
  return hash;
}

const options = (more: Partial<RestoreOptions> = {}): RestoreOptions => ({
  snapshot,
  name: 'b',
  dataDir: join(directory, 'data'),
  walDir: '',
  initialCluster: 'a=http://a:1,b=http://b:1,c=http://c:1',
  initialClusterToken: 'token',
  advertisePeerUrls: ['http://b:1'],
  skipHashCheck: false,
  bumpRevision: 0,
  ...more,
});

async function walOf(dataDir: string): Promise<Record<string, unknown>[]> {
  const lines: Record<string, unknown>[] = [];
  for await (const line of walLines(utility, dataDir, '')) {
    lines.push(JSON.parse(line) as Record<string, unknown>); // each line is an object
  }
  return lines;
}

test("status reports the revision, live keys and version, and hashes match the store's", async () => {
  const status = await snapshotStatus(utility, snapshot);
  expect(status).toMatchObject({ revision: 6, totalKey: 2, version: '3.7.0' });
  expect(status.totalSize % 4096).toBe(0);
  expect((await snapshotStatus(utility, database)).hash).toBe(status.hash);
  const before = readFileSync(database);
  expect(await hashKvOfFile(utility, database, 0)).toEqual({
    hash: liveHash,
    hashRevision: 6,
    compactRevision: -1,
  });
  expect((await hashKvOfFile(utility, database, 4)).hash).not.toBe(liveHash);
  await expect(hashKvOfFile(utility, database, 7)).rejects.toThrow('future revision');
  expect(readFileSync(database).equals(before)).toBe(true);
});

test('status supports the fields format', async () => {
  const write = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  try {
    await runProgram(UTIL, ['snapshot', 'status', snapshot, '--write-out=fields']);
    const [hash, ...rest] = String(write.mock.calls[0]?.[0]).split('\n');
    expect(hash).toMatch(/^"Hash" : \d+$/);
    expect(rest.join()).toBe('"Revision" : 6,"Keys" : 2,"Size" : 20480,"Version" : 3.7.0,');
  } finally {
    write.mockRestore();
  }
});

test('a restored member belongs to the new cluster and has the same keys', async () => {
  await restoreSnapshot(utility, options());
  const dataDir = join(directory, 'data');
  expect(await check(utility, dataDir)).toMatchObject({ problems: [] });
  const path = join(dataDir, 'member/snap/db');
  expect((await hashKvOfFile(utility, path, 0)).hash).toBe(liveHash);
  const [head, ...entries] = await walOf(dataDir);
  expect(head).toMatchObject({
    hardState: { term: 1, commit: 3 },
    snapshots: [
      { index: 0, term: 0 },
      { index: 3, term: 1 },
    ],
  });
  expect(entries.map((entry) => entry['type'])).toEqual(['confChange', 'confChange', 'confChange']);
  const backend = await ReadOnlyBackend.open(utility.world, path);
  const members: string[] = [];
  backend.forEach('members', new Uint8Array(0), undefined, (_, value) => {
    members.push(Buffer.from(value).toString());
  });
  const left: unknown[] = [];
  backend.forEach('members_removed', new Uint8Array(0), undefined, (key) => void left.push(key));
  await backend.close();
  expect(members.map((json) => /"name":"(.)"/.exec(json)?.[1]).sort()).toEqual(['a', 'b', 'c']);
  expect(left).toEqual([]);
});

test('the Raft snapshot lists the members, which is where etcd 3.6 reads them', async () => {
  await restoreSnapshot(utility, options());
  const found = await loadSnapshot(utility.world.disk, join(directory, 'data/member/snap'), [
    { index: 3, term: 1 },
  ]);
  const content = textFromUtf8(found?.data ?? EMPTY_BYTES);
  for (const url of ['http://a:1', 'http://b:1', 'http://c:1']) expect(content).toContain(url);
});

test('separately restored members agree on IDs, cluster and log', async () => {
  const logs = [];
  for (const name of ['a', 'b', 'c']) {
    const dataDir = join(directory, name);
    await restoreSnapshot(
      utility,
      options({ name, dataDir, advertisePeerUrls: [`http://${name}:1`] }),
    );
    logs.push(await walOf(dataDir));
  }
  const heads = logs.map(([head]) => head);
  expect(new Set(heads.map((head) => head?.['clusterId'])).size).toBe(1);
  expect(new Set(heads.map((head) => head?.['memberId'])).size).toBe(3);
  expect(logs[1]?.slice(1)).toEqual(logs[0]?.slice(1));
  expect(logs[2]?.slice(1)).toEqual(logs[0]?.slice(1));
});

test('the bumped revision is the latest, and earlier revisions are compacted', async () => {
  await restoreSnapshot(utility, options({ bumpRevision: 1000 }));
  const { world, logger } = utility;
  const path = join(directory, 'data/member/snap/db');
  const backend = await Backend.open(world, path, { logger });
  const store = await MvccStore.open(backend, { clock: world.clock, logger });
  expect(store.revision).toBe(1006);
  expect(store.compactRevision).toBe(1006);
  const { kvs } = store.range(utf8FromText('a'), Uint8Array.of(0));
  expect(kvs.map((kv) => String.fromCharCode(...kv.key))).toEqual(['a', 'c']);
  const txn = store.beginWrite();
  expect(txn.put(utf8FromText('a'), utf8FromText('new'), 0n)).toBe(1007);
  txn.end();
  await store.close();
  await backend.close();
});

test('nothing is written if validation fails', async () => {
  const damaged = readFileSync(snapshot);
  damaged[5000] = damaged[5000]! ^ 1;
  const bad = join(directory, 'bad');
  writeFileSync(bad, damaged);
  const attempts: [Partial<RestoreOptions>, string][] = [
    [{ snapshot: bad }, 'expected sha256'],
    [{ snapshot: database }, 'snapshot missing hash but --skip-hash-check=false'],
    [{ snapshot: join(directory, 'none') }, 'no such file'],
    [{ name: 'x' }, 'is not listed in --initial-cluster'],
    [{ advertisePeerUrls: ['http://other:1'] }, '--initial-advertise-peer-urls'],
    [{ initialCluster: 'nonsense' }, '--initial-cluster'],
  ];
  const before = readdirSync(directory).sort();
  for (const [more, message] of attempts) {
    await expect(restoreSnapshot(utility, options(more))).rejects.toThrow(message);
    expect(readdirSync(directory).sort()).toEqual(before);
  }
});

test("a running member's files are not inspected, because writes in progress look like corruption", async () => {
  await restoreSnapshot(utility, options());
  const dataDir = join(directory, 'data');
  const path = join(dataDir, 'member/snap/db');
  const ofMember = await utility.world.disk.open(path, 'readWrite');
  const looks = [
    () => check(utility, dataDir),
    () => check(utility, path),
    () => snapshotStatus(utility, path),
  ];
  for (const look of looks) await expect(look()).rejects.toThrow('is in use by a running member');
  await snapshotStatus(utility, snapshot);
  await ofMember.close();
  for (const look of looks) await look();
});

test('a separate WAL directory is checked', async () => {
  const walDir = join(directory, 'wal');
  await restoreSnapshot(utility, options({ walDir }));
  const { checked, problems } = await check(utility, join(directory, 'data'), walDir);
  expect([checked[1], problems]).toEqual([walDir, []]);
});

test('a non-empty data directory is left unchanged', async () => {
  await restoreSnapshot(utility, options());
  await expect(restoreSnapshot(utility, options())).rejects.toThrow('not empty');
  expect(await check(utility, join(directory, 'data'))).toMatchObject({ problems: [] });
});

test('a database copy without a hash is restored with --skip-hash-check', async () => {
  await restoreSnapshot(utility, options({ snapshot: database, skipHashCheck: true }));
  expect((await hashKvOfFile(utility, join(directory, 'data/member/snap/db'), 0)).hash).toBe(
    liveHash,
  );
});

test('check treats a database ahead of its log as data loss only if no other member has the entries', async () => {
  const { world, logger } = utility;
  for (const [initialCluster, problems] of [
    ['a=http://a:1,b=http://b:1', []],
    ['b=http://b:1', [expect.stringContaining('the end of the log is missing')]],
  ] as const) {
    const dataDir = join(directory, initialCluster.slice(0, 1));
    await restoreSnapshot(utility, options({ initialCluster, dataDir }));
    // As after a power loss: entries from the other members were applied before they reached this
    // log.
    const backend = await Backend.open(world, join(dataDir, 'member/snap/db'), { logger });
    const ahead = new ConsistentIndex();
    ahead.set(9, 1);
    ahead.write(backend.bucket('meta'));
    await backend.close();
    expect((await check(utility, dataDir)).problems).toEqual(problems);
  }
});

test('check reports corrupt files and the location', async () => {
  await restoreSnapshot(utility, options());
  const dataDir = join(directory, 'data');
  const path = join(dataDir, 'member/snap/db');
  const sound = readFileSync(path);
  const damaged = Buffer.from(sound);
  for (let page = 2; page * 4096 < damaged.length; page++)
    damaged.fill(0xff, page * 4096, page * 4096 + 64);
  writeFileSync(path, damaged);
  const broken = await check(utility, dataDir);
  expect(broken.problems.length).toBeGreaterThan(0);
  expect(broken.problems.join('\n')).toContain(path);
  writeFileSync(path, sound);

  const walPath = join(dataDir, 'member/wal', readdirSync(join(dataDir, 'member/wal'))[0] ?? '');
  const log = readFileSync(walPath);
  const middle = log.indexOf('http://b:1');
  log[middle] = log[middle]! ^ 1;
  writeFileSync(walPath, log);
  const { problems } = await check(utility, dataDir);
  expect(problems).toHaveLength(1);
  expect(problems[0]).toContain(walPath);
  expect(await Wal.exists(utility.world.disk, join(dataDir, 'member/wal'))).toBe(true);

  rmSync(path);
  expect((await check(utility, dataDir)).problems.join('\n')).toContain('database not found');
});

const STATE_FILE = Buffer.from('{"desiredState":{}}');

test.each<[string, (bytes: Buffer) => Buffer]>([
  ['gzip', (bytes) => gzipSync(bytes)],
  ['zstd', (bytes) => zstdCompressSync(bytes)],
  ["k3s's zip", (bytes) => zipOf({ 'on-demand-1': bytes })],
  ["RKE's zip", (bytes) => zipOf({ 'etc/a.rkestate': STATE_FILE, 'backup/a': bytes })],
  ['ZIP64', (bytes) => zipOf({ a: STATE_FILE, b: bytes }, { isZip64: true })],
])('every command reads a snapshot in %s', async (_, compress) => {
  const packed = join(directory, 'nightly');
  writeFileSync(packed, compress(readFileSync(snapshot)));
  expect(await snapshotStatus(utility, packed)).toEqual(await snapshotStatus(utility, snapshot));
  expect(await check(utility, packed)).toEqual({ checked: [packed], problems: [] });
  await restoreSnapshot(utility, options({ snapshot: packed }));
  for (const file of [packed, join(directory, 'data/member/snap/db')])
    expect((await hashKvOfFile(utility, file, 0)).hash).toBe(liveHash);
});

test.each<[string, (bytes: Buffer) => Buffer]>([
  ['gzip file FILE: unexpected end of file', (bytes) => gzipSync(bytes).subarray(0, -20)],
  ['zip file FILE: it is truncated', (bytes) => zipOf({ a: bytes }).subarray(0, -20)],
  ['no snapshot, only "a", "b"', () => zipOf({ a: STATE_FILE, b: STATE_FILE })],
  ['several snapshots ("a", "b")', (bytes) => zipOf({ a: bytes, b: bytes })],
  ['it contains a tar file', () => gzipSync(`${'\0'.repeat(257)}ustar`)],
  ['xz file FILE: only gzip, zip and zstd', () => Buffer.from('fd377a585a00', 'hex')],
  ['FILE: expected sha256', (bytes) => gzipSync(bytes.fill(1, bytes.length - 1))],
])('an unusable compressed file restores nothing: %s', async (message, compress) => {
  const packed = join(directory, 'nightly');
  writeFileSync(packed, compress(readFileSync(snapshot)));
  const restoring = restoreSnapshot(utility, options({ snapshot: packed }));
  await expect(restoring).rejects.toThrow(message.replace('FILE', packed));
  expect(readdirSync(directory)).not.toContain('data');
});
