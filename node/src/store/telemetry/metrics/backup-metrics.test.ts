import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Registry } from 'prom-client';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { registerBackupMetrics } from './backup-metrics.ts';

let directory: string;
let path: string;
let registry: Registry;

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'binnacle-status-'));
  path = join(directory, 'status.json');
  registry = new Registry();
  registerBackupMetrics(registry, path);
});
afterEach(() => rm(directory, { recursive: true }));

const values = async (): Promise<Record<string, number>> => {
  const lines = (await registry.metrics()).split('\n').filter((line) => /^binnacle/.test(line));
  return Object.fromEntries(
    lines.map((line) => [
      line.split(' ')[0]?.replace('binnacle_backup_last_verified_', '') ?? '',
      Number(line.split(' ')[1]),
    ]),
  );
};
const status = (lastVerified: object | null) =>
  writeFile(path, JSON.stringify({ version: 1, lastError: '', lastVerified }));

test('the metrics follow the latest verified backup', async () => {
  await status({ savedAt: '2026-11-21T07:00:00Z', revision: 42, bytes: 1000, keys: 7 });
  const first = { timestamp_seconds: 1_795_244_400, revision: 42, size_bytes: 1000, keys: 7 };
  expect(await values()).toEqual(first);
  await status({ savedAt: '2026-11-21T08:00:00Z', revision: 43, bytes: 1001, keys: 8 });
  expect(await values()).toMatchObject({ timestamp_seconds: 1_795_248_000, revision: 43 });
});

test('without a verified backup the metrics are absent rather than 0', async () => {
  expect(await values()).toEqual({});
  await status(null);
  expect(await values()).toEqual({});
  await writeFile(path, '{"lastVerified":');
  expect(await values()).toEqual({});
});

test('the metrics disappear with the status file', async () => {
  await status({ savedAt: '2026-11-21T07:00:00Z', revision: 42, bytes: 1000, keys: 7 });
  await values();
  await rm(path);
  expect(await values()).toEqual({});
});

test('an eviction is exported', async () => {
  await writeFile(path, JSON.stringify({ lastEvictionAt: '2026-11-21T07:00:00Z' }));
  expect(await values()).toEqual({
    binnacle_backup_last_eviction_timestamp_seconds: 1_795_244_400,
  });
});

test('the secondary destination has a gauge of its own', async () => {
  const lastVerified = { savedAt: '2026-11-21T07:00:00Z' };
  await writeFile(join(directory, 'secondary.json'), JSON.stringify({ lastVerified }));
  expect(await values()).toEqual({
    binnacle_backup_secondary_last_verified_timestamp_seconds: 1_795_244_400,
  });
});
