import { expect, test } from 'vitest';
import type { KitFile } from '../../cluster-config/index.ts';
import {
  CONTROLLER_REVISIONS,
  CRON_JOBS,
  DEPLOYMENTS,
  JOBS,
  type Job,
} from '../../kubernetes/index.ts';
import { hasEnded } from '../jobs.ts';
import { MemoryApi } from '../../kubernetes/testing/memory-api.ts';
import { isAllowed } from '../testing/rbac.ts';
import { keepBackupsRunning } from './fallback-backups.ts';

/** The code uses no other fields. */
const kit = { name: 'db', namespace: 'shop', tls: { issuer: 'self' }, backup: {} } as KitFile;
const CRON_JOB_NAMES = ['db-backup', 'db-secondary'];
const specWith = (image: string) => ({
  template: { spec: { containers: [{ name: 'binnacle', image }] } },
});

function start(image = 'nope') {
  const api = new MemoryApi();
  const status = { currentRevision: 'db-1', updateRevision: 'db-2' };
  const set = { metadata: {}, spec: specWith(image), status };
  api.put(CONTROLLER_REVISIONS, { metadata: { name: 'db-1' }, data: { spec: specWith('good') } });
  const spec = { jobTemplate: { spec: specWith(image) } };
  for (const name of CRON_JOB_NAMES) api.put(CRON_JOBS, { metadata: { name }, spec });
  const schedule = (cronJob: string, name: string) => {
    const ownerReferences = [{ kind: 'CronJob', name: cronJob }];
    const creationTimestamp = new Date(0).toISOString();
    api.put(JOBS, { metadata: { name, ownerReferences, creationTimestamp } });
  };
  const step = async () => {
    const remarks = await keepBackupsRunning({ api, now: () => new Date(60_000) }, { kit, set });
    expect(api.asked.filter((one) => !isAllowed(kit, one))).toEqual([]);
    return remarks.join();
  };
  return { api, schedule, step, job: (name: string) => api.peek(JOBS, name) as Job };
}

test.each(CRON_JOB_NAMES)('a Job of %s that cannot start is replaced', async (cronJob) => {
  const { api, schedule, step, job } = start();
  expect(await step()).toContain('use the previous settings');
  expect(api.all(JOBS)).toEqual([]);
  schedule(cronJob, 'first');
  await step();
  expect(job(`${cronJob}-fallback`).spec).toMatchObject(specWith('good'));
  expect(hasEnded(job('first'))).toBe(true);
  expect(api.all(JOBS)).toHaveLength(2);
});

test('a replacement that runs is kept, and one that has ended makes way for the next', async () => {
  const { api, schedule, step, job } = start();
  const uidAfter = async (name: string, status: Job['status'] & object) => {
    api.put(JOBS, { metadata: { name: 'db-backup-fallback', uid: 'earlier' }, status });
    schedule('db-backup', name);
    await step();
    expect(hasEnded(job(name))).toBe(true);
    return job('db-backup-fallback').metadata.uid;
  };
  expect(await uidAfter('first', { ready: 1 })).toBe('earlier');
  const conditions = [{ type: 'Complete', status: 'True' }];
  expect(await uidAfter('second', { conditions })).not.toBe('earlier');
});

test('a Job that shares none of the changes is left to wait', async () => {
  const { api, schedule, step } = start('good');
  schedule('db-backup', 'first');
  expect(await step()).toBe('');
  expect(api.all(JOBS).map(hasEnded)).toEqual([false]);
});

test('what cannot run is reported before it is due', async () => {
  const { api, step } = start();
  api.remove(CONTROLLER_REVISIONS, 'db-1');
  api.put(DEPLOYMENTS, { metadata: { name: 'db-archive' } });
  expect(await step()).toMatch(/scheduled backups may not run.*the archiver is not running/);
});
