// The task for backups. It maintains their volume, and reports what the backup job has recorded.
import { CONFIG_MAPS, type KitFile } from '../kubernetes/index.ts';
import { jsonRecordIn } from '../platform/json-record.ts';
import { storedBackupStatus } from '../wire/backup-status.ts';
import { deferred, degraded, upToDate, type Outcome, type Task, type TaskDeps } from './task.ts';
import { growBackupVolume, reportGrowth } from './volumes/grow.ts';

export const backupTask = (deps: TaskDeps): Task => ({
  async step({ kit, isNew }) {
    if (kit.backup === null) return upToDate('disabled');
    const growth = await growBackupVolume(deps.api, kit);
    await reportGrowth(deps, growth, isNew);
    if (growth.problems.length > 0) throw new Error(growth.problems.join('; '));
    return lastRun(deps, kit);
  },
});

async function lastRun({ api }: TaskDeps, kit: KitFile): Promise<Outcome> {
  const place = { namespace: kit.namespace, name: `${kit.name}-backup-status` };
  // A chart before 0.6 does not grant access to it, which must not fail a deployment.
  const found = await api.find(CONFIG_MAPS, place).catch(() => null);
  const text = found?.data?.['status.json'];
  const status = jsonRecordIn(storedBackupStatus, text);
  if (found === null || (text !== undefined && status === undefined))
    return degraded(`cannot read ConfigMap ${place.name}`);
  if (status?.lastError) return degraded(`the last backup failed: ${status.lastError}`);
  if (!status?.lastSuccessAt) return deferred('waiting for the first scheduled backup');
  return upToDate(`the last backup succeeded at ${status.lastSuccessAt}`);
}
