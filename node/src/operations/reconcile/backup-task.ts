// The task for backups. It maintains their volume, and reports what the backup jobs have recorded.
import { ageText } from '../../foundation/base/index.ts';
import { isDrill } from '../standby-state/index.ts';
import type { KitFile } from '../cluster-config/index.ts';
import { CONFIG_MAPS, CRON_JOBS, isStandby } from '../kubernetes/index.ts';
import { jsonRecordIn } from '../../foundation/platform/json-record.ts';
import { SECONDARY_STATUS_FILE, STATUS_FILE } from '../../foundation/wire/backup-status-files.ts';
import { BACKUP_DUE_HOURS, storedBackupStatus } from '../../foundation/wire/backup-status.ts';
import { isScheduled, isStuck, listJobs } from './jobs.ts';
import { deferred, degraded, upToDate, type Outcome, type Task, type TaskDeps } from './task.ts';
import { growBackupVolume, reportGrowth } from './volumes/grow.ts';
import { readRecord } from './observation/observe.ts';

const HOUR_MS = 3_600_000;
/** Time to pull the image and attach the volume. */
const JOB_START_MS = 2 * 60_000;

interface Schedule {
  readonly kind: 'backup' | 'secondary backup';
  readonly cronJob: string;
  readonly statusFile: string;
  readonly dueHours: number;
}

export function backupTask(deps: TaskDeps): Task {
  const firstSeenMs = new Map<string, number>();
  return {
    async step({ kit, isNew }) {
      const schedules = schedulesOf(kit);
      for (const name of firstSeenMs.keys())
        if (schedules.every(({ cronJob }) => cronJob !== name)) firstSeenMs.delete(name);
      if (kit.backup === null) return upToDate('disabled');
      const growth = await growBackupVolume(deps.api, kit);
      await reportGrowth(deps, growth, isNew);
      if (growth.problems.length > 0) throw new Error(growth.problems.join('; '));
      if (await isFollowing(deps, kit)) return upToDate('paused until the standby is promoted');
      const runs = await lastRuns(deps, kit, firstSeenMs);
      const stuck = await stuckJobs(deps, kit);
      return stuck.length === 0 ? runs : degraded([...stuck, runs.message].join('; '));
    },
  };
}

/** An unreadable list must not fail a deployment. */
async function stuckJobs({ api, now }: TaskDeps, kit: KitFile): Promise<string[]> {
  const jobs = await listJobs(api, kit, 'backup').catch(() => []);
  return jobs
    .filter((job) => isScheduled(job) && isStuck(job, now(), JOB_START_MS))
    .map(
      ({ metadata }) =>
        `Job ${metadata.name} has no running pod. Run \`kubectl binnacle doctor\` for the cause, and delete the Job if you have corrected the configuration since`,
    );
}

async function isFollowing({ api }: TaskDeps, kit: KitFile): Promise<boolean> {
  const record = await readRecord(api, kit).catch(() => undefined);
  return record !== undefined && (isStandby(record) || isDrill(record.standby));
}

function schedulesOf({ name, backup, secondaryBackup }: KitFile): Schedule[] {
  if (backup === null) return [];
  const first: Schedule = {
    kind: 'backup',
    cronJob: `${name}-backup`,
    statusFile: STATUS_FILE,
    dueHours: BACKUP_DUE_HOURS,
  };
  if (secondaryBackup === undefined) return [first];
  const second: Schedule = {
    kind: 'secondary backup',
    cronJob: `${name}-secondary`,
    statusFile: SECONDARY_STATUS_FILE,
    dueHours: secondaryBackup.maxAgeHours,
  };
  return [first, second];
}

async function lastRuns(
  deps: TaskDeps,
  kit: KitFile,
  firstSeenMs: Map<string, number>,
): Promise<Outcome> {
  const place = { namespace: kit.namespace, name: `${kit.name}-backup-status` };
  const unreadable = degraded(`cannot read ConfigMap ${place.name}`);
  // An unreadable backup status must not fail a deployment.
  const found = await deps.api.find(CONFIG_MAPS, place).catch(() => null);
  if (found === null) return unreadable;
  const runs: Outcome[] = [];
  for (const schedule of schedulesOf(kit)) {
    const { kind, statusFile } = schedule;
    const text = found?.data?.[statusFile];
    const status = jsonRecordIn(storedBackupStatus, text);
    if (text !== undefined && status === undefined) runs.push(unreadable);
    else if (status?.lastError) runs.push(degraded(`the last ${kind} failed: ${status.lastError}`));
    else if (status?.lastSuccessAt)
      runs.push(upToDate(`the last ${kind} succeeded at ${status.lastSuccessAt}`));
    else runs.push(await firstRun(deps, kit, schedule, firstSeenMs));
  }
  const message = runs.map((one) => one.message).join('; ');
  if (runs.some(({ reason }) => reason === 'Degraded')) return degraded(message);
  return runs.some(({ reason }) => reason === 'Deferred') ? deferred(message) : upToDate(message);
}

/**
 * A Job whose pod never starts records nothing, so only the age of its CronJob shows the failure.
 * @param firstSeenMs by CronJob. It stands in for the creation time of one that cannot be read
 */
async function firstRun(
  { api, now }: TaskDeps,
  { namespace, stopped }: KitFile,
  { kind, cronJob: name, dueHours }: Schedule,
  firstSeenMs: Map<string, number>,
): Promise<Outcome> {
  const nowMs = now().getTime();
  const seenMs = firstSeenMs.get(name) ?? nowMs;
  firstSeenMs.set(name, seenMs);
  // The CronJob's age only makes the warning come sooner.
  const cronJob = await api.find(CRON_JOBS, { namespace, name }).catch(() => undefined);
  // The Jobs of a standby, or of a cluster that has stepped down, succeed and record nothing.
  const since = cronJob?.status?.lastSuccessfulTime ?? cronJob?.metadata.creationTimestamp;
  const waitedMs = nowMs - (Date.parse(since ?? '') || seenMs);
  if (stopped === true || waitedMs < dueHours * HOUR_MS)
    return deferred(`waiting for the first scheduled ${kind}`);
  return degraded(
    `the first ${kind} is overdue: CronJob ${name} has recorded no result in ${ageText(waitedMs)}. Check its schedule, and that its Secrets and volumes exist`,
  );
}
