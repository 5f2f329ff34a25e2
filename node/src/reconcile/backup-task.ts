// The task for backups. It maintains their volume, and reports what the backup jobs have recorded.
import { CONFIG_MAPS, type KitFile } from '../kubernetes/index.ts';
import { jsonRecordIn } from '../platform/json-record.ts';
import { SECONDARY_STATUS_FILE, STATUS_FILE } from '../wire/backup-status-files.ts';
import { storedBackupStatus } from '../wire/backup-status.ts';
import { deferred, degraded, upToDate, type Outcome, type Task, type TaskDeps } from './task.ts';
import { growBackupVolume, reportGrowth } from './volumes/grow.ts';

export const backupTask = (deps: TaskDeps): Task => ({
  async step({ kit, isNew }) {
    if (kit.backup === null) return upToDate('disabled');
    const growth = await growBackupVolume(deps.api, kit);
    await reportGrowth(deps, growth, isNew);
    if (growth.problems.length > 0) throw new Error(growth.problems.join('; '));
    return lastRuns(deps, kit);
  },
});

async function lastRuns({ api }: TaskDeps, kit: KitFile): Promise<Outcome> {
  const place = { namespace: kit.namespace, name: `${kit.name}-backup-status` };
  const unreadable = degraded(`cannot read ConfigMap ${place.name}`);
  // A chart before 0.6 does not grant access to this ConfigMap, which must not fail a deployment.
  const found = await api.find(CONFIG_MAPS, place).catch(() => null);
  if (found === null) return unreadable;
  const runs = [lastRun('backup', found?.data?.[STATUS_FILE]) ?? unreadable];
  if (kit.secondaryBackup !== undefined)
    runs.push(lastRun('secondary backup', found?.data?.[SECONDARY_STATUS_FILE]) ?? unreadable);
  const message = runs.map((one) => one.message).join('; ');
  if (runs.some(({ reason }) => reason === 'Degraded')) return degraded(message);
  return runs.some(({ reason }) => reason === 'Deferred') ? deferred(message) : upToDate(message);
}

/** Undefined if the status is damaged. */
function lastRun(kind: string, text: string | undefined): Outcome | undefined {
  const status = jsonRecordIn(storedBackupStatus, text);
  if (text !== undefined && status === undefined) return undefined;
  if (status?.lastError) return degraded(`the last ${kind} failed: ${status.lastError}`);
  if (!status?.lastSuccessAt) return deferred(`waiting for the first scheduled ${kind}`);
  return upToDate(`the last ${kind} succeeded at ${status.lastSuccessAt}`);
}
