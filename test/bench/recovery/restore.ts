/**
 * `binnacle restore --data-dir` on a generated archive: a base backup of 1 GB and 1,000,000
 * entries.
 */
import { spawnSync } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { appendFileSync, createReadStream, mkdirSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { openDestination } from '../../../node/src/operations/backup/index.ts';
import { withDatabase } from '../../../node/src/operations/recovery/point-in-time/replay-log.ts';
import { TestLog, TestTimeline } from '../../../node/src/operations/backup/testing/archives.ts';
import { manifestAt } from '../../../node/src/operations/backup/testing/manifests.ts';
import { sizeText } from '../../../node/src/foundation/base/index.ts';
import { CompactionRequest, PutRequest } from '../../../node/src/foundation/wire/gen/rpc.ts';
import { scratchDirectory, serverBinary } from '../../support/paths.ts';
import type { Cells } from '../lib/table.ts';

/** With the database's overhead, a little over 1 GB. */
const BASE = { keys: 750_000, valueBytes: 1024 };
/** Random updates at 2,000 a second, compacted every five minutes as by kube-apiserver. */
const LOG = { entries: 1_000_000, valueBytes: 256, perSecond: 2_000, compactEvery: 600_000 };
const ENTRIES_PER_SEGMENT = 50_000;
const ENTRIES_PER_TIMESTAMP = LOG.perSecond / 10;
const TARGET_SECONDS = 60;
const START = '2026-01-01T00:00:00Z';
const NOISE = randomBytes(16 * 1024 ** 2);
const PRINT_USAGE = `process.on('exit',()=>console.log(JSON.stringify(process.resourceUsage())))`;

export async function restoreCells(scale: number): Promise<Cells> {
  const directory = scratchDirectory('bench-restore');
  const archive = join(directory, 'archive');
  const entries = Math.ceil((LOG.entries * scale) / ENTRIES_PER_SEGMENT) * ENTRIES_PER_SEGMENT;
  const { baseBytes, baseRevision } = await writeArchive(archive, BASE.keys * scale, entries);
  // A quarter of the log shows how memory depends on its length.
  const rows = [entries / 4, entries].map((count) => {
    const { seconds, cpuSeconds, peakBytes } = restore(archive, baseRevision + count, directory);
    return [
      `${sizeText(baseBytes)} base and ${count.toLocaleString('en')} entries`,
      `${seconds.toFixed(1)} s`,
      `${cpuSeconds.toFixed(1)} s`,
      sizeText(peakBytes),
      count === LOG.entries ? `≤ ${TARGET_SECONDS} s` : '',
    ];
  });
  rmSync(directory, { recursive: true });
  return [['point-in-time restore', 'time', 'CPU', 'peak memory', 'to reach'], ...rows];
}

function restore(archive: string, revision: number, directory: string) {
  const dataDir = join(directory, 'restored');
  const args = ['restore', '--from', archive, `--revision=${revision}`, '--data-dir', dataDir];
  const preload = `--import=data:text/javascript,${encodeURIComponent(PRINT_USAGE)}`;
  const startedMs = performance.now();
  const { status, stdout, stderr } = spawnSync(serverBinary, args, {
    env: { ...process.env, NODE_OPTIONS: preload },
    encoding: 'utf8',
  });
  const seconds = (performance.now() - startedMs) / 1000;
  if (status !== 0) throw new Error(`the restore failed: ${stderr}`);
  rmSync(dataDir, { recursive: true });
  const usage = JSON.parse(stdout.trim().split('\n').at(-1) ?? '') as NodeJS.ResourceUsage;
  const cpuSeconds = (usage.userCPUTime + usage.systemCPUTime) / 1e6;
  return { seconds, cpuSeconds, peakBytes: usage.maxRSS * 1024 };
}

function put(log: TestLog, key: number, valueBytes: number): void {
  const at = Math.floor(Math.random() * (NOISE.length - valueBytes));
  const value = NOISE.subarray(at, at + valueBytes);
  log.append({ put: PutRequest.create({ key: Buffer.from(`data/${key}`), value }) });
  log.revision++;
}

async function writeArchive(path: string, keys: number, entries: number) {
  mkdirSync(path);
  const log = new TestLog();
  const template = manifestAt(START);
  const file = join(path, template.data.object);
  await withDatabase(file, async (replay) => {
    for (let key = 0; key < keys; key++) {
      put(log, key, BASE.valueBytes);
      if (log.entries.length === 1000) await replay.apply(log.entries.splice(0));
    }
    await replay.apply(log.entries.splice(0));
  });
  const snapshot = await appendChecksum(file);
  const baseRevision = log.revision;
  const stamp = (count: number) =>
    log.timestamp(Date.parse(START) + (count * 1000) / LOG.perSecond);
  let from = stamp(0);
  const timeline = await TestTimeline.create(await openDestination(path), { start: from });
  const content = { ...template.content, revision: baseRevision, keys };
  const data = { ...template.data, ...snapshot };
  const backup = { ...template, content, newestRevision: baseRevision, data, snapshot };
  await timeline.addBase(backup, from, from);
  for (let count = 1; count <= entries; count++) {
    put(log, Math.floor(Math.random() * keys), LOG.valueBytes);
    if (count % LOG.compactEvery === 0)
      log.append({ compaction: CompactionRequest.create({ revision: log.revision }) });
    if (count % ENTRIES_PER_TIMESTAMP !== 0) continue;
    const to = stamp(count);
    if (count % ENTRIES_PER_SEGMENT !== 0) continue;
    await timeline.addSegments(log, from, to);
    log.entries.splice(0, log.entries.length - 1);
    from = to;
  }
  return { baseBytes: snapshot.bytes, baseRevision };
}

async function appendChecksum(file: string): Promise<{ bytes: number; sha256: string }> {
  const hash = createHash('sha256');
  for await (const chunk of createReadStream(file)) hash.update(chunk as Buffer);
  const trailer = hash.copy().digest();
  appendFileSync(file, trailer);
  return { bytes: statSync(file).size, sha256: hash.update(trailer).digest('hex') };
}
