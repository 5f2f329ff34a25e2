import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { retainedBytes } from '../testing/retained-memory.ts';
import type { LogRotation } from './old-logs.ts';
import { RotatingLog } from './rotating-log.ts';

const ROTATION: LogRotation = {
  maxSizeBytes: 10,
  maxAgeDays: 0,
  maxBackups: 0,
  usesLocalTime: false,
  compresses: false,
};

let directory = '';
beforeEach(() => {
  directory = fs.mkdtempSync(join(tmpdir(), 'binnacle-rotation-'));
});
afterEach(() => fs.rmSync(directory, { recursive: true, force: true }));

const read = (name: string): string => fs.readFileSync(join(directory, name), 'utf8');
const old = (): string[] => fs.readdirSync(directory).filter((name) => name.startsWith('m1-'));

test('rotates before a line that would not fit, and appends after a restart', () => {
  // The umask also applies to the mode that a new file takes from the rotated one.
  const umask = process.umask(0o022);
  onTestFinished(() => void process.umask(umask));
  const path = join(directory, 'deeper', 'm1.log');
  new RotatingLog(path, ROTATION).write('1234\n');
  expect(fs.statSync(path).mode & 0o777).toBe(0o600);
  fs.chmodSync(path, 0o640);
  const log = new RotatingLog(path, ROTATION);
  for (const line of ['6789\n', 'next\n', 'longer than a file\n', 'last\n']) log.write(line);
  directory = join(directory, 'deeper');
  expect(old().sort().map(read)).toEqual(['1234\n6789\n', 'next\n', 'longer than a file\n']);
  expect(read('m1.log')).toBe('last\n');
  expect(fs.statSync(path).mode & 0o777).toBe(0o640);
});

test('limits old files by count and age, and ignores unrelated files', async () => {
  const today = new Date().toISOString().slice(0, 10);
  const stamped = (day: string, second: number): string => `m1-${day}T00-00-0${second}.000.log`;
  const others = ['m1-notes.log', 'm2-2020-01-01T00-00-00.000.log'];
  const names = [stamped(today, 1), `${stamped(today, 1)}.gz`, stamped(today, 2), ...others];
  for (const name of [...names, stamped('2020-01-01', 0)])
    fs.writeFileSync(join(directory, name), '');
  new RotatingLog(join(directory, 'm1.log'), { ...ROTATION, maxAgeDays: 2 });
  await expect.poll(() => fs.readdirSync(directory).sort()).toEqual([...names, 'm1.log'].sort());
  new RotatingLog(join(directory, 'm1.log'), { ...ROTATION, maxBackups: 1 });
  await expect.poll(() => old().sort()).toEqual([stamped(today, 2), 'm1-notes.log'].sort());
  expect(fs.readdirSync(directory)).toContain(others[1]);
});

test('compresses old files, and uses local time in names if requested', async () => {
  const nowMs = Date.parse('2026-03-04T05:06:07.089Z');
  const now = vi.spyOn(Date, 'now').mockReturnValue(nowMs);
  onTestFinished(() => now.mockRestore());
  const log = new RotatingLog(join(directory, 'm1'), {
    ...ROTATION,
    usesLocalTime: true,
    compresses: true,
  });
  log.write('first file\n');
  log.write('second\n');
  await expect.poll(() => old()).toEqual([expect.stringMatching(/\.\d{3}\.gz$/)]);
  const [name = ''] = old();
  expect(gunzipSync(fs.readFileSync(join(directory, name))).toString()).toBe('first file\n');
  const [, day, time] = /^m1-(.*)T(\d\d-\d\d-\d\d\.\d{3})/.exec(name)!;
  const movedAt = Date.parse(`${day}T${time?.replaceAll('-', ':')}`);
  expect(movedAt).toBe(nowMs);
});

test('keeps writing to the current file if rotation fails', () => {
  const log = new RotatingLog(join(directory, 'm1.log'), ROTATION);
  log.write('before\n');
  const elsewhere = `${directory}-moved`;
  fs.renameSync(directory, elsewhere);
  log.write('during\n');
  fs.renameSync(elsewhere, directory);
  log.write('after\n');
  expect([...old(), 'm1.log'].map(read)).toEqual(['before\nduring\n', 'after\n']);
});

test('keeps few long lines while the disk is full', async ({ skip }) => {
  skip(!fs.existsSync('/dev/full'), 'the system has no /dev/full');
  const path = join(directory, 'm1.log');
  fs.symlinkSync('/dev/full', path);
  const log = new RotatingLog(path, ROTATION);
  const bytes = await retainedBytes(() => {
    for (let i = 0; i < 40; i++) log.write(`${'x'.repeat(512 * 1024)}\n`);
  });
  expect(bytes).toBeLessThan(4 * 1024 * 1024);
  expect(() => log.write('more\n')).not.toThrow();
});
