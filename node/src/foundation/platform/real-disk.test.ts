import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { LockedError } from './file-lock.ts';
import { realClock, realRandom } from './real-clock.ts';
import { RealDisk } from './real-disk.ts';

const disk = new RealDisk();
let directory = '';

beforeEach(() => {
  directory = fs.mkdtempSync(join(tmpdir(), 'binnacle-disk-'));
});
afterEach(() => fs.rmSync(directory, { recursive: true, force: true }));

test('a file reads back what was written, in both ways, and short at its end', async () => {
  const file = await disk.open(join(directory, 'f'), 'create');
  await file.writeAt(Buffer.from('hello'), 2);
  const parts = Array.from({ length: 2500 }, (_, i) => Buffer.from(String(i % 10)));
  await file.writevAt(parts, 7);
  await file.datasync();
  expect(file.size()).toBe(2507);
  const whole = new Uint8Array(3000);
  expect(file.readAt(whole, 0)).toBe(2507);
  expect(Buffer.from(whole.subarray(0, 10)).toString('latin1')).toBe('\0\0hello012');
  expect(whole[2506]).toBe('9'.charCodeAt(0));
  const again = new Uint8Array(3000);
  expect(await file.readAtAsync(again, 0)).toBe(2507);
  expect(again).toEqual(whole);
  await file.truncate(3);
  expect(file.size()).toBe(3);
  await file.close();
  await file.close();
  expect(fs.statSync(join(directory, 'f')).mode & 0o777).toBe(0o600);
});

test('a closed file rejects all operations, even after its descriptor is reused', async () => {
  const file = await disk.open(join(directory, 'f'), 'create');
  await file.writeAt(Buffer.from('mine'), 0);
  await file.close();
  const other = await disk.open(join(directory, 'other'), 'create');
  await other.writeAt(Buffer.from('theirs'), 0);
  const bytes = new Uint8Array(4);
  expect(() => file.size()).toThrow('is closed');
  expect(() => file.readAt(bytes, 0)).toThrow('is closed');
  for (const use of [
    () => file.readAtAsync(bytes, 0),
    () => file.writeAt(bytes, 0),
    () => file.writeAt(new Uint8Array(100_000), 0),
    () => file.writevAt([bytes], 0),
    () => file.truncate(0),
    () => file.datasync(),
    () => file.datasync(true),
  ])
    await expect(use()).rejects.toMatchObject({ code: 'EBADF' });
  expect(fs.readFileSync(join(directory, 'other'), 'latin1')).toBe('theirs');
  await other.close();
});

test('a single sync blocks once the disk is known to be fast, and reports errors like any other', async () => {
  const file = await disk.open(join(directory, 'f'), 'create');
  const isInPlace = async (): Promise<boolean> => {
    await file.writeAt(Buffer.from('x'), 0);
    let isOver = false;
    const synced = file.datasync(true).then(() => (isOver = true));
    await Promise.resolve();
    const wasOver = isOver;
    await synced;
    return wasOver;
  };
  // The clock is simulated, because the real disk may never be fast: macOS flushes the drive's
  // cache.
  const nowMs = performance.now();
  const clock = vi.spyOn(performance, 'now').mockReturnValue(nowMs);
  onTestFinished(() => clock.mockRestore());
  clock.mockReturnValueOnce(nowMs - 1000); // a slow sync
  await file.datasync(true);
  const inPlace: boolean[] = [];
  for (let i = 0; i < 9; i++) inPlace.push(await isInPlace());
  expect(inPlace).toEqual([...Array(8).fill(false), true]);
  await file.close();
  await expect(file.datasync(true)).rejects.toMatchObject({ code: 'EBADF' });
  await expect(file.datasync()).rejects.toMatchObject({ code: 'EBADF' });
});

test('writes shorter and longer than a page follow each other', async () => {
  const file = await disk.open(join(directory, 'f'), 'create');
  const lengths = [1, 4095, 4096, 10_000, 0, 700];
  let position = 0;
  for (const [number, length] of lengths.entries()) {
    await file.writeAt(Buffer.alloc(length, number + 1), position);
    position += length;
  }
  const expected = Buffer.concat(lengths.map((length, number) => Buffer.alloc(length, number + 1)));
  const content = new Uint8Array(position);
  expect(file.readAt(content, 0)).toBe(position);
  expect(expected.equals(content)).toBe(true);
  await file.close();
});

test('a full device is an error for short and long writes', async ({ skip }) => {
  skip(!fs.existsSync('/dev/full'), 'only Linux has /dev/full');
  const full = await disk.open('/dev/full', 'readWrite');
  for (const length of [10, 10_000]) {
    await expect(full.writeAt(new Uint8Array(length), 0)).rejects.toMatchObject({ code: 'ENOSPC' });
  }
  await full.close();
});

test('directories are created recursively and listed in order, and errors have POSIX codes', async () => {
  const deep = join(directory, 'a/b/c');
  await disk.makeDirectory(deep);
  await disk.makeDirectory(deep);
  expect(fs.statSync(join(directory, 'a')).mode & 0o777).toBe(0o700);
  for (const name of ['2', '10', '1']) await (await disk.open(join(deep, name), 'create')).close();
  await disk.rename(join(deep, '2'), join(deep, '3'));
  await disk.remove(join(deep, '1'));
  await disk.syncDirectory(deep);
  expect(await disk.list(deep)).toEqual(['10', '3']);
  expect(await disk.exists(join(deep, '3'))).toBe(true);
  expect(await disk.exists(join(deep, '3/x'))).toBe(false);
  await expect(disk.open(join(deep, 'none'), 'readWrite')).rejects.toMatchObject({
    code: 'ENOENT',
  });
  await expect(disk.remove(join(deep, 'none'))).rejects.toMatchObject({ code: 'ENOENT' });
  await disk.removeDirectory(join(directory, 'a'));
  await disk.removeDirectory(join(directory, 'a'));
  expect(await disk.exists(join(directory, 'a'))).toBe(false);
});

test('an existing directory is synced into its parents, in case its creator was killed', async () => {
  const deep = join(directory, 'a/b');
  fs.mkdirSync(deep, { recursive: true });
  const synced: string[] = [];
  const sync = vi.spyOn(RealDisk.prototype, 'syncDirectory').mockImplementation((path) => {
    synced.push(path);
    return path === tmpdir()
      ? Promise.reject(Object.assign(new Error('no'), { code: 'EACCES' }))
      : Promise.resolve();
  });
  try {
    await disk.makeDirectory(deep);
    expect(synced).toEqual([join(directory, 'a'), directory, tmpdir()]);
    sync.mockRejectedValue(Object.assign(new Error('broken'), { code: 'EIO' }));
    await expect(disk.makeDirectory(deep)).rejects.toMatchObject({ code: 'EIO' });
  } finally {
    sync.mockRestore();
  }
});

test('a lock is exclusive until it is released', async () => {
  const path = join(directory, 'lock');
  const lock = await disk.lock(path);
  await expect(disk.lock(path)).rejects.toThrow(LockedError);
  await lock.release();
  await lock.release();
  await (await disk.lock(path)).release();
});

test('a lock is released when its process dies, and the error names the holder', async () => {
  const path = join(directory, 'lock');
  const module = join(import.meta.dirname, 'file-lock.ts');
  const child = spawn(
    process.execPath,
    [
      '--input-type=module',
      '-e',
      `const { lockFile } = await import(${JSON.stringify(module)}); await lockFile(${JSON.stringify(path)}); console.log('locked'); setInterval(() => {}, 1000);`,
    ],
    { stdio: ['ignore', 'pipe', 'inherit'] },
  );
  try {
    await new Promise((resolve) => child.stdout.once('data', resolve));
    const refusal = await disk.lock(path).catch((error: unknown) => error);
    expect(refusal).toBeInstanceOf(LockedError);
    if (process.platform === 'linux')
      expect(refusal).toMatchObject({ processId: child.pid, code: 'EAGAIN' });
  } finally {
    const ended = new Promise((resolve) => child.once('exit', resolve));
    child.kill('SIGKILL');
    await ended;
  }
  await (await disk.lock(path)).release();
});

test('a lock fails while another program holds a flock, as etcd does on its database', async ({
  skip,
}) => {
  skip(process.platform !== 'linux', 'only Linux has flock(1) and /proc/locks');
  const path = join(directory, 'lock');
  const foreign = join(directory, 'db');
  await (await disk.lock(path, foreign)).release();
  // Holds the lock until its input ends.
  const child = spawn('flock', [foreign, 'sh', '-c', 'echo locked; cat']);
  const ended = once(child, 'exit');
  try {
    await once(child.stdout, 'data');
    await expect(disk.lock(path, foreign)).rejects.toThrow(`${foreign} is locked by process`);
    await (await disk.lock(path)).release();
  } finally {
    child.stdin.end();
    await ended;
  }
  await (await disk.lock(path, foreign)).release();
});

test('a database that is open for writing is exclusive, and blocks the directory lock', async () => {
  const path = join(directory, 'lock');
  const database = join(directory, 'db');
  // There is none before the first start.
  await (await disk.lock(path, database)).release();
  fs.writeFileSync(database, 'data');
  const file = await disk.open(database, 'readWrite');
  await expect(disk.open(database, 'readWrite')).rejects.toThrow(`${database} is locked by`);
  await expect(disk.lock(path, database)).rejects.toThrow(`${database} is locked by`);
  await (await disk.open(database, 'read')).close();
  // A failed attempt holds no lock.
  await (await disk.lock(path)).release();
  await file.close();
  await (await disk.lock(path, database)).release();
});

test.each(['ffi', 'sqlite'])(
  'a Node without node:%s locks nothing, and so opens nothing for writing',
  async (module) => {
    const lock = join(directory, 'lock');
    const database = join(directory, 'db');
    fs.writeFileSync(database, 'data');
    const code = `const { RealDisk } = await import(${JSON.stringify(join(import.meta.dirname, 'real-disk.ts'))});
      await new RealDisk().lock(${JSON.stringify(lock)}, ${JSON.stringify(database)}).then(
        () => console.log('locked'), (error) => console.log(error.message))`;
    const flags = [`--no-experimental-${module}`, '--input-type=module', '-e', code];
    const { stdout } = await promisify(execFile)(process.execPath, flags);
    expect(stdout).toContain(`node:${module} does not work in Node ${process.version}`);
    expect(stdout).toContain("run 'binnacle'");
  },
);

test('the clock calls back, cancels, and takes delays beyond 2^31 ms', async () => {
  const order: string[] = [];
  realClock.after(5, () => order.push('late'));
  realClock.after(0, () => order.push('canceled')).cancel();
  const far = realClock.after(2 ** 40, () => order.push('never'));
  await new Promise<void>((resolve) => {
    realClock.after(30, resolve);
  });
  far.cancel();
  expect(order).toEqual(['late']);
  const times = [Date.now(), Math.floor(realClock.wallMs()), Date.now()];
  expect(times).toEqual(times.toSorted((a, b) => a - b));
  const before = realClock.monotonicMs();
  await realClock.yieldNow();
  expect(realClock.monotonicMs()).toBeGreaterThanOrEqual(before);
});

test('random numbers are 32 bits wide and differ', () => {
  const seen = new Set(Array.from({ length: 5000 }, () => realRandom.uint32()));
  expect(seen.size).toBeGreaterThan(4990);
  expect(Math.max(...seen)).toBeGreaterThan(2 ** 31);
  expect(realRandom.bytes(16)).toHaveLength(16);
  expect(realRandom.bytes(16)).not.toEqual(realRandom.bytes(16));
});
