import { expect, test } from 'vitest';
import type { KitFile } from '../cluster-config/index.ts';
import {
  CONFIG_MAPS,
  CRON_JOBS,
  JOBS,
  placeholderRecord,
  recordData,
} from '../kubernetes/index.ts';
import { backupTask } from './backup-task.ts';
import type { TaskDeps } from './task.ts';
import { MemoryApi } from '../kubernetes/testing/memory-api.ts';
import { isAllowed } from './testing/rbac.ts';

const HOUR_MS = 3_600_000;
const START_MS = Date.parse('2026-01-01T00:00:00Z');
/** The task uses no other fields. */
const KIT = {
  name: 'db',
  namespace: 'shop',
  tls: { issuer: 'self' },
  backup: {},
  secondaryBackup: { maxAgeHours: 200 },
} as KitFile;
const SUCCESS = JSON.stringify({ lastSuccessAt: '2026-01-01T06:00:00Z' });

function start(data: Record<string, string>, cronJobs: readonly string[]) {
  const api = new MemoryApi();
  api.put(CONFIG_MAPS, { metadata: { name: 'db-backup-status' }, data });
  const creationTimestamp = new Date(START_MS).toISOString();
  for (const name of cronJobs) api.put(CRON_JOBS, { metadata: { name, creationTimestamp } });
  let nowMs = START_MS;
  const deps: Partial<TaskDeps> = { api, now: () => new Date(nowMs) };
  const task = backupTask(deps as TaskDeps);
  const after = (hours: number, kit = KIT) => {
    nowMs = START_MS + hours * HOUR_MS;
    return task.step({ kit, isNew: false, reissue: [] });
  };
  return { api, after };
}

test('a secondary whose Jobs never start is reported once its result is overdue', async () => {
  const restarted = () => start({ 'status.json': SUCCESS }, ['db-secondary']);
  expect((await restarted().after(199)).reason).toBe('Deferred');
  expect((await restarted().after(201, { ...KIT, stopped: true })).reason).toBe('Deferred');
  const { api, after } = restarted();
  expect(await after(201)).toMatchObject({
    reason: 'Degraded',
    message: expect.stringContaining('secondary backup is overdue: CronJob db-secondary'),
  });
  expect(api.asked.filter((one) => !isAllowed(KIT, one))).toEqual([]);
});

test('a scheduled Job that does not start is reported, although the last one succeeded', async () => {
  const { api, after } = start({ 'status.json': SUCCESS, 'secondary.json': SUCCESS }, []);
  const creationTimestamp = new Date(START_MS).toISOString();
  const ownerReferences = [{ kind: 'CronJob' }];
  api.put(JOBS, { metadata: { name: 'db-backup-1', creationTimestamp, ownerReferences } });
  expect((await after(0.01)).reason).toBe('UpToDate');
  expect(await after(0.1)).toMatchObject({
    reason: 'Degraded',
    message: expect.stringContaining('Job db-backup-1 has no running pod'),
  });
});

test('an overdue result is also reported for the first destination', async () => {
  const { after } = start({ 'secondary.json': SUCCESS }, ['db-backup']);
  expect((await after(47)).reason).toBe('Deferred');
  expect((await after(49)).message).toContain('the first backup is overdue');
});

test('without the CronJob, the wait is measured from the first check', async () => {
  const { after } = start({ 'status.json': SUCCESS }, []);
  expect((await after(300)).reason).toBe('Deferred');
  expect((await after(501)).reason).toBe('Degraded');
});

test('a standby has no overdue backup, also after its promotion', async () => {
  const { api, after } = start({}, ['db-backup', 'db-secondary']);
  const become = (role: 'standby' | 'primary') => {
    const standby = { role, epoch: 0, usedRequests: [], candidates: {} };
    const data = recordData({ ...placeholderRecord(undefined, 'db-0', new Date()), standby });
    api.put(CONFIG_MAPS, { metadata: { name: 'db-cluster' }, data });
  };
  become('standby');
  expect(await after(100)).toMatchObject({
    reason: 'UpToDate',
    message: expect.stringMatching(/^paused/),
  });
  become('primary');
  const status = { lastSuccessfulTime: new Date(START_MS + 96 * HOUR_MS).toISOString() };
  api.put(CRON_JOBS, { metadata: { name: 'db-backup' }, status });
  expect((await after(101)).reason).toBe('Deferred');
  expect((await after(145)).reason).toBe('Degraded');
});
