import { expect, test } from 'vitest';
import type { KitFile } from '../cluster-config/index.ts';
import { JOBS, type Job } from '../kubernetes/index.ts';
import { MemoryApi } from '../kubernetes/testing/memory-api.ts';
import { endInstallerJobs } from './jobs.ts';

/** The code uses no other fields. */
const kit = { name: 'db', namespace: 'shop', tls: { issuer: 'self' }, backup: {} } as KitFile;
const now = () => new Date(100_000);
const created = (atMs: number) => ({
  name: 'job',
  creationTimestamp: new Date(atMs).toISOString(),
});

test.each<[string, Partial<Job>, boolean]>([
  ['has no running pod', {}, true],
  ['is new', { metadata: created(90_000) }, false],
  ['runs', { status: { ready: 1 } }, false],
  ['has ended', { status: { conditions: [{ type: 'Failed', status: 'True' }] } }, false],
  ['is scheduled', { metadata: { ...created(0), ownerReferences: [{ kind: 'CronJob' }] } }, false],
  ["is the operator's", { spec: { backoffLimit: 0 } }, false],
])('a Job that %s is ended: %j, %s', async (_, job, isEnded) => {
  const api = new MemoryApi();
  api.put(JOBS, { metadata: created(0), ...job });
  await endInstallerJobs({ api, now }, kit);
  expect(api.peek(JOBS, 'job')?.spec?.activeDeadlineSeconds).toBe(isEnded ? 1 : undefined);
});
