// The log stays intact across rotations, kills and full disks, and tampering is detected.
import {
  copyFileSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { Disk, DiskFile } from '../../../foundation/base/index.ts';
import { RealDisk, realClock } from '../../../foundation/platform/index.ts';
import { LogFile } from './log-file.ts';
import { verifyLogs } from './verify.ts';
import { AuditWriter } from './writer.ts';

let directory: string;
let path: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'binnacle-audit-'));
  path = join(directory, 'audit.log');
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

const told: string[] = [];
const tell = (message: string): void => void told.push(message);
const logger = { debug: tell, info: tell, warn: tell, error: tell };

async function open(maxSizeBytes = 1e6, disk: Disk = new RealDisk()) {
  const rotation = {
    maxSizeBytes,
    maxAgeDays: 0,
    maxBackups: 0,
    usesLocalTime: false,
    compresses: false,
  };
  const displacements: string[] = [];
  const { file, place, torn } = await LogFile.open({
    disk,
    clock: realClock,
    logger,
    path,
    rotation,
    isSynced: true,
    onDisplaced: (reason) => void displacements.push(reason),
  });
  const droppedRecord = (count: number) => `"event":"dropped","records":${count}`;
  const parts = { clock: realClock, logger, output: file, place, droppedRecord };
  return { writer: new AuditWriter(parts), place, torn, displacements };
}

async function write(count: number, maxSizeBytes?: number): Promise<void> {
  const { writer } = await open(maxSizeBytes);
  for (let i = 0; i < count; i++) {
    writer.add(`"text":"${i} ü\\n${'.'.repeat(100)}"`);
    if (i % 3 === 0) await writer.settled();
  }
  await writer.close(5_000);
}

const files = (): string[] => readdirSync(directory).map((name) => join(directory, name));
const problems = async (paths = files()) =>
  (await verifyLogs(paths)).findings
    .filter(({ kind }) => kind !== 'note')
    .map(({ place, text }) => `${place.slice(directory.length + 1)}: ${text}`);

async function printed(): Promise<number[]> {
  const numbers: number[] = [];
  await verifyLogs(
    [directory],
    (line) => void numbers.push((JSON.parse(line) as { seq: number }).seq),
  );
  return numbers;
}

test('a log is one chain across restarts and files, in whatever order they are given', async () => {
  await write(30, 1_000);
  await write(30, 1_000);
  expect(files().length).toBeGreaterThan(3);
  for (const paths of [files(), files().reverse()]) {
    expect(await problems(paths)).toEqual([]);
    expect((await verifyLogs(paths)).spans).toMatchObject([{ firstSeq: 1, lastSeq: 60 }]);
  }
});

test('a directory expands to its files, whose records are read in order', async () => {
  await write(30, 2_000);
  writeFileSync(join(directory, 'notes.txt'), 'mine\n');
  expect(files().length).toBeGreaterThan(3);
  expect(await verifyLogs([directory])).toMatchObject({
    spans: [{ lastSeq: 30 }],
    findings: [{ kind: 'note', place: join(directory, 'notes.txt') }],
  });
  expect(await printed()).toEqual(Array.from({ length: 30 }, (_, i) => i + 1));
  await expect(verifyLogs(['/dev/null'])).rejects.toThrow('is not a regular file');
});

test('compressed files are read, and a file that exists in both forms counts once', async () => {
  await write(30, 2_000);
  const [old = ''] = files().filter((one) => one !== path);
  writeFileSync(`${old}.gz`, gzipSync(readFileSync(old)));
  expect(await problems()).toEqual([]);
  expect(await printed()).toHaveLength(30);
  rmSync(old);
  expect(await problems()).toEqual([]);
});

test('a truncated compressed file is named, and its readable records are printed', async () => {
  await write(30);
  writeFileSync(`${path}.gz`, gzipSync(readFileSync(path)).subarray(0, -4));
  rmSync(path);
  expect(await problems()).toEqual([
    expect.stringMatching(/^audit.log.gz: .*gzip data is truncated/),
  ]);
  expect(await printed()).toHaveLength(30);
});

test('an empty directory or file proves nothing', async () => {
  expect(await problems([directory])).toHaveLength(1);
  await write(30, 2_000);
  writeFileSync(path, '');
  expect(await problems([directory])).toEqual(['audit.log: is empty']);
});

describe('tampering is detected in', () => {
  const change = (edit: (lines: string[]) => void, file = path): void => {
    const lines = readFileSync(file, 'utf8').split('\n');
    edit(lines);
    writeFileSync(file, lines.join('\n'));
  };

  test('the content of a record', async () => {
    await write(10);
    change((lines) => (lines[4] = lines[4]!.replace('3 ü', '9 ü')));
    expect(await problems()).toEqual([
      expect.stringMatching(
        /^audit\.log:3: one of records 2 to 4, which share a hash, was modified/,
      ),
    ]);
  });

  test('a record that was removed or moved', async () => {
    await write(10);
    change((lines) => lines.splice(4, 1));
    expect(await problems()).toEqual(['audit.log:5: record 4 is missing before this one']);
    change((lines) => lines.splice(2, 0, lines[6]!));
    expect((await problems()).length).toBeGreaterThan(0);
  });

  test('a record without its hash', async () => {
    await write(10);
    change((lines) => (lines[4] = lines[4]!.replace(/,"hash".*/, '}')));
    expect((await problems())[0]).toMatch(
      /^audit\.log:3: one of records 2 to 7, which share a hash, was modified/,
    );
  });

  test('the header, whose records are still printed', async () => {
    await write(10);
    change((lines) => lines.shift());
    expect(await problems()).toEqual([expect.stringContaining('header line is missing')]);
    expect(await printed()).toHaveLength(10);
  });

  test.each([5, 40])('all hashes of %i records, also after a restart', async (count) => {
    await write(count);
    writeFileSync(path, readFileSync(path, 'utf8').replaceAll(/(?<=\."),"hash":"[^"]*"/g, ''));
    expect(await problems()).toContainEqual(expect.stringContaining('no hash'));
    await write(1);
    expect(await problems()).not.toEqual([]);
    expect(await printed()).toHaveLength(count + 1);
  });

  test('a file in the middle', async () => {
    await write(60, 2_000);
    rmSync(files()[1]!);
    expect(await problems()).toEqual([
      expect.stringMatching(/^audit.*:1: records \d+ to \d+ are mis/),
    ]);
  });

  test('the end of a file that is not the last', async () => {
    await write(60, 2_000);
    change((lines) => lines.splice(-3, 2), files()[1]!);
    expect(await problems()).toContainEqual(
      expect.stringMatching(/:1: records \d+ to \d+ are missing/),
    );
  });
});

test('the oldest files may be removed', async () => {
  await write(60, 2_000);
  rmSync(files()[0]!);
  const { findings, spans } = await verifyLogs(files());
  expect(findings).toEqual([]);
  expect(spans[0]?.firstSeq).toBeGreaterThan(1);
});

describe('writing continues in a new file', () => {
  const rotated = (): string => `${path}.1`;
  test.each<[how: string, reason: string, firstSeq: number, act: () => void]>([
    ['rm', 'removed', 2, () => rmSync(path)],
    ['rm -r', 'removed', 2, () => rmSync(directory, { recursive: true })],
    ['mv', 'removed', 1, () => renameSync(path, rotated())],
    [
      'logrotate with create',
      'replaced',
      1,
      () => {
        renameSync(path, rotated());
        writeFileSync(path, '');
      },
    ],
    [
      'logrotate with copytruncate',
      'truncated',
      1,
      () => {
        copyFileSync(path, rotated());
        truncateSync(path);
      },
    ],
    [
      'an editor saves a copy',
      'replaced',
      1,
      () => {
        copyFileSync(path, rotated());
        renameSync(rotated(), path);
      },
    ],
    ['another program appends', 'extended', 1, () => writeFileSync(path, 'x\n', { flag: 'a' })],
  ])('after %s', async (_how, reason, firstSeq, act) => {
    const { writer, displacements } = await open();
    writer.add('"text":"before"');
    await writer.settled();
    act();
    writer.add('"text":"after"');
    await writer.settled();
    expect(readFileSync(path, 'utf8')).toContain('"text":"after"');
    await writer.close(5_000);
    expect(displacements).toEqual([reason]);
    expect(await problems()).toEqual([]);
    expect((await verifyLogs([directory])).spans).toMatchObject([{ firstSeq, lastSeq: 2 }]);
  });

  test('after logrotate moved the file of a stopped member', async () => {
    await write(30, 2_000);
    renameSync(path, rotated());
    await write(1);
    expect(await problems()).toEqual([]);
    expect((await verifyLogs([directory])).spans).toMatchObject([{ firstSeq: 1, lastSeq: 31 }]);
  });
});

describe('a process that was killed', () => {
  test.each(['{"seq":11,"text":"never', '\0\0\0\0', '{"seq":11,"te\0\0\0\0\0\n\0\0\0'])(
    'while writing a record: %j is truncated and reported',
    async (end) => {
      await write(10);
      writeFileSync(path, end, { flag: 'a' });
      expect(await problems()).toContainEqual(expect.stringContaining('middle of a line'));
      const { writer, torn, place } = await open();
      expect([torn, place.seq]).toEqual([end, 10]);
      writer.add('"text":"next"');
      await writer.close(5_000);
      expect(await problems()).toEqual([]);
    },
  );

  test('between two files', async () => {
    await write(10);
    const aside = join(directory, 'audit-2026-01-02T03-04-05.678.log');
    writeFileSync(aside, readFileSync(path));
    for (const begun of [undefined, '', '{"chai']) {
      rmSync(path, { force: true });
      if (begun !== undefined) writeFileSync(path, begun);
      const { writer, place } = await open();
      expect(place.seq).toBe(10);
      writer.add('"text":"next"');
      await writer.close(5_000);
      expect(await problems()).toEqual([]);
    }
  });
});

test('a file that is not an audit log is left unchanged', async () => {
  writeFileSync(path, 'my notes\n');
  await expect(open()).rejects.toThrow('does not start with an audit log header');
  expect(readFileSync(path, 'utf8')).toBe('my notes\n');
});

test('two members cannot share a log', async () => {
  const { writer } = await open();
  await expect(open()).rejects.toThrow('each member needs its own file');
  await writer.close(5_000);
  await write(1);
});

/** A disk whose writes fail halfway while `isFull` is set. */
class FullDisk extends RealDisk {
  isFull = false;

  override async open(...args: Parameters<Disk['open']>): Promise<DiskFile> {
    const file = await super.open(...args);
    const writeAt = file.writeAt.bind(file);
    file.writeAt = async (bytes, position) => {
      if (!this.isFull) return writeAt(bytes, position);
      await writeAt(bytes.subarray(0, bytes.length / 2), position);
      throw Object.assign(new Error('ENOSPC: no space left on device'), { code: 'ENOSPC' });
    };
    const writevAt = file.writevAt.bind(file);
    file.writevAt = (all, position) =>
      this.isFull ? file.writeAt(Buffer.concat(all), position) : writevAt(all, position);
    return file;
  }
}

test('a waiting client is told that its record cannot be written, and it is written once there is space', async () => {
  const disk = new FullDisk();
  const { writer } = await open(1e6, disk);
  disk.isFull = true;
  writer.add('"text":"first"');
  await expect(writer.settled()).rejects.toThrow('ENOSPC');
  writer.add('"text":"second"');
  await expect(writer.settled()).rejects.toThrow('ENOSPC');
  expect(writer.failure?.code).toBe('ENOSPC');
  expect(readFileSync(path, 'utf8')).not.toContain('seq');
  disk.isFull = false;
  writer.add('"text":"third"');
  await writer.settled();
  expect(writer.failure).toBeUndefined();
  await writer.close(5_000);
  expect(await problems()).toEqual([]);
  expect(await printed()).toEqual([1, 2, 3]);
});

test('records that overflow the queue are dropped, counted and reported in the log', async () => {
  const disk = new FullDisk();
  const { writer } = await open(1e9, disk);
  disk.isFull = true;
  const text = `"text":"${'x'.repeat(1_000_000)}"`;
  let dropped = 0;
  while (dropped < 5) if (!writer.add(text)) dropped++;
  expect(writer.dropped).toBe(5);
  disk.isFull = false;
  await writer.settled();
  writer.add('"text":"room"');
  await writer.close(5_000);
  const { findings } = await verifyLogs(files());
  expect(findings).toMatchObject([{ kind: 'unproved', text: expect.stringMatching(/^5 records/) }]);
});
