// A member does not start on damaged data. It reports which file is damaged and where, and changes
// nothing.
import { cpSync, existsSync, mkdtempSync, renameSync, rmSync, truncateSync } from 'node:fs';
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { utf8FromText } from '../../../node/src/foundation/base/index.ts';
import { KVService } from '../../../node/src/foundation/wire/gen/rpc.ts';
import { Caller } from '../../support/caller.ts';
import { startCluster, type TestCluster } from '../../support/cluster.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import {
  databaseFile,
  fingerprint,
  flipBit,
  lastSegment,
  overwrite,
  tryToStart,
  usedBytes,
  walDirectory,
} from './stopped-member.ts';

const PAGE_BYTES = 4096;
const PUTS = 400;
const VALUE = new Uint8Array(500).fill(7);

let cluster: TestCluster;
let dir: string;
/** The member's data directory when it was stopped. */
let whole: string;
/** An earlier copy of its database. */
let oldDatabase: string;
let dataDir: string;

/** Copies are cheap, because WAL segments are mostly sparse. */
function copy(name: string): string {
  const target = mkdtempSync(join(dir, `${name}-`));
  cpSync(whole, target, { recursive: true });
  return target;
}

beforeAll(async () => {
  dir = mkdtempSync(join(tmpdir(), 'binnacle-damaged-'));
  whole = join(dir, 'whole');
  oldDatabase = join(dir, 'old-db');
  cluster = await startCluster({ flags: ['--snapshot-count', '100'] });
  const member = cluster.member(0);
  const caller = new Caller(member.clientUrl);
  const put = (key: string) =>
    caller.unary(KVService.put, { key: utf8FromText(key), value: VALUE });
  for (let i = 0; i < 20; i++) await put(`early-${i}`);
  await member.stop();
  cpSync(databaseFile(member.dataDir), oldDatabase);
  member.start();
  await cluster.untilHealthy();
  for (let i = 0; i < PUTS; i++) await put(`key-${i}`);
  caller.close();
  await member.stop();
  cpSync(member.dataDir, whole, { recursive: true });
});

afterAll(async () => {
  await cluster.stop();
  rmSync(dir, { recursive: true, force: true });
});

afterEach(() => rmSync(dataDir, { recursive: true, force: true }));

/**
 * Expects the start to fail with a message that matches `named`. Nothing on disk may change except
 * the `repaired` segments, whose removed ends are kept next to them.
 */
async function expectRefused(
  named: readonly (string | RegExp)[],
  repaired: readonly string[] = [],
): Promise<void> {
  const before = fingerprint(dataDir);
  const { code, messages, stderr } = await tryToStart(dataDir);
  expect({ code, stderr: code === 1 ? '' : stderr.slice(-2_000) }).toEqual({ code: 1, stderr: '' });
  for (const part of named) expect(messages).toMatch(part);
  for (const path of repaired) {
    const [kept, removed] = [readFileSync(path), readFileSync(`${path}.broken`)];
    writeFileSync(
      path,
      removed.map((byte, at) => byte || (kept[at] ?? 0)),
    );
    rmSync(`${path}.broken`);
  }
  expect(fingerprint(dataDir)).toEqual(before);
}

describe('the write-ahead log', () => {
  test.each([0.2, 0.7])('with a bit flipped at %d of it', async (share) => {
    dataDir = copy('wal-flip');
    const path = lastSegment(dataDir);
    // In a value, because the padding between records has no checksum.
    flipBit(path, readFileSync(path).indexOf(VALUE, Math.floor(usedBytes(path) * share)));
    await expectRefused([path.slice(dataDir.length), /at byte \d+/]);
  });

  test('with a hole in the middle', async () => {
    dataDir = copy('wal-hole');
    const path = lastSegment(dataDir);
    // Whole sectors, so that it looks like a torn write wherever the records begin.
    overwrite(path, Math.floor(usedBytes(path) / 1_024) * 512, new Uint8Array(2_048));
    await expectRefused([/wal ends at index \d+/, /snap\/db\) is at index \d+/], [path]);
  });

  test('that is missing while the database exists', async () => {
    dataDir = copy('wal-gone');
    rmSync(walDirectory(dataDir), { recursive: true });
    await expectRefused([/snap\/db exists, but there is no write-ahead log/]);
  });

  test('that is emptied', async () => {
    dataDir = copy('wal-empty');
    for (const name of readdirSync(walDirectory(dataDir)))
      truncateSync(join(walDirectory(dataDir), name));
    await expectRefused([/wal/]);
  });

  test('that is truncated before the last snapshot', async () => {
    dataDir = copy('wal-cut');
    const path = lastSegment(dataDir);
    truncateSync(path, Math.floor(usedBytes(path) / 3));
    await expectRefused([/wal ends at index \d+/, /snap\/db\) is at index \d+/], [path]);
  });

  test('with a torn tail is repaired and loses only the torn record', async () => {
    dataDir = copy('wal-torn');
    const path = lastSegment(dataDir);
    truncateSync(path, usedBytes(path) - 7);
    await startedOn(dataDir, async (caller, log) => {
      const { count } = await caller.unary(KVService.range, {
        key: utf8FromText('key-'),
        rangeEnd: utf8FromText('key.'),
        countOnly: true,
      });
      expect(count).toBeGreaterThanOrEqual(PUTS - 1);
      expect(log()).toMatch(/repair/);
    });
  });
});

describe('the database', () => {
  test('with both meta pages damaged', async () => {
    dataDir = copy('db-meta');
    const path = databaseFile(dataDir);
    for (const page of [0, 1]) overwrite(path, page * PAGE_BYTES + 16, new Uint8Array(8));
    await expectRefused([/snap\/db/, /offset \d+/]);
  });

  test('with one damaged meta page uses the other', async () => {
    dataDir = copy('db-one-meta');
    overwrite(databaseFile(dataDir), 16, new Uint8Array(8));
    await startedOn(dataDir, async (caller) => {
      const { count } = await caller.unary(KVService.range, {
        key: utf8FromText('key-'),
        rangeEnd: utf8FromText('key.'),
        countOnly: true,
      });
      expect(count).toBe(PUTS);
    });
  });

  test('with damaged page headers', async () => {
    dataDir = copy('db-pages');
    const path = databaseFile(dataDir);
    for (let at = 2 * PAGE_BYTES; at < statSync(path).size; at += PAGE_BYTES) flipBit(path, at + 8);
    await expectRefused([/snap\/db/, /offset \d+/]);
  });

  test.each([0.5, 0.9])('truncated to %d of its size', async (share) => {
    dataDir = copy('db-cut');
    const path = databaseFile(dataDir);
    truncateSync(path, Math.floor((usedBytes(path) * share) / PAGE_BYTES) * PAGE_BYTES);
    await expectRefused([/snap\/db/, /offset \d+/]);
  });

  test('truncated to zero bytes', async () => {
    dataDir = copy('db-empty');
    truncateSync(databaseFile(dataDir));
    await expectRefused([/snap\/db/]);
  });

  test('that is missing while the log starts after a snapshot', async () => {
    dataDir = copy('db-gone');
    renameSync(databaseFile(dataDir), join(dir, 'moved-away'));
    await expectRefused([/database file .*snap\/db\) of the backend is missing/]);
    expect(existsSync(databaseFile(dataDir))).toBe(false);
  });

  test('that is older than the log', async () => {
    dataDir = copy('db-old');
    cpSync(oldDatabase, databaseFile(dataDir));
    await expectRefused([/snap\/db/, /older than the log/]);
  });

  test('that belongs to another cluster', async () => {
    dataDir = copy('db-foreign');
    const other = await startCluster();
    try {
      await other.member(0).stop();
      cpSync(databaseFile(other.member(0).dataDir), databaseFile(dataDir));
    } finally {
      await other.stop();
    }
    await expectRefused([/snap\/db/]);
  });
});

/** Runs the cluster's member on another data directory. */
async function startedOn(
  directory: string,
  look: (caller: Caller, log: () => string) => Promise<void>,
): Promise<void> {
  const member = cluster.member(0);
  const before = readFileSync(member.logFile, 'utf8').length;
  member.start(['--data-dir', directory]);
  const caller = new Caller(member.clientUrl);
  try {
    await cluster.untilHealthy();
    await eventually('an answer', () => caller.unary(KVService.range, { key: Uint8Array.of(1) }));
    await look(caller, () => readFileSync(member.logFile, 'utf8').slice(before));
  } finally {
    caller.close();
    await member.stop();
  }
}
