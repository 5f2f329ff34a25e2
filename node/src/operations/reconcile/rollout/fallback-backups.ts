// Keeps scheduled backups running while the newest pod template has failed. Changing a CronJob would
// be drift, so a scheduled Job that cannot start is replaced by one with the previous settings.
import { isDeepStrictEqual } from 'node:util';
import { messageOf } from '../../../foundation/base/index.ts';
import {
  CONTROLLER_REVISIONS,
  CRON_JOBS,
  DEPLOYMENTS,
  JOBS,
  fallbackJobName,
  previousRevisionOf,
  withPreviousSettings,
  type ControllerRevision,
  type CronJob,
  type Job,
  type StatefulSet,
} from '../../kubernetes/index.ts';
import { endJob, hasEnded, isStuck, listJobs } from '../jobs.ts';
import type { TaskDeps } from '../task.ts';
import type { ClusterState } from '../observation/observe.ts';

const KEPT_SECONDS = 24 * 3600;

type Deps = Pick<TaskDeps, 'api' | 'now'>;
type State = Pick<ClusterState, 'kit' | 'set'>;

/** Never rejects. Returns what the status must say about the backups. */
export async function keepBackupsRunning(deps: Deps, state: State): Promise<string[]> {
  if (state.kit.backup === null || state.kit.stopped) return [];
  const remarks = await Promise.all([
    replaceScheduledJobs(deps, state).catch((error: unknown) => [
      `scheduled backups may not run: ${messageOf(error)}`,
    ]),
    archiverRemarks(deps, state).catch(() => []),
  ]);
  return remarks.flat();
}

/** Its Deployment keeps the previous pod until a new one is ready, but there may be none. */
async function archiverRemarks({ api }: Deps, { kit }: State): Promise<string[]> {
  const name = `${kit.name}-archive`;
  const archiver = await api.find(DEPLOYMENTS, { namespace: kit.namespace, name });
  const isDown = archiver !== undefined && (archiver.status?.readyReplicas ?? 0) === 0;
  return isDown ? [`the archiver is not running: Deployment ${name} has no ready pod`] : [];
}

async function replaceScheduledJobs(deps: Deps, { kit, set }: State): Promise<string[]> {
  const { api, now } = deps;
  const { namespace } = kit;
  const previous = previousRevisionOf(set);
  const revision =
    previous && (await api.find(CONTROLLER_REVISIONS, { namespace, name: previous }));
  if (!revision) throw new Error(`StatefulSet ${kit.name} has no previous pod template`);
  const jobs = await listJobs(api, kit, 'backup');
  let isAffected = false;
  for (const name of [`${kit.name}-backup`, `${kit.name}-secondary`]) {
    const cronJob = await api.find(CRON_JOBS, { namespace, name });
    const fallback = cronJob && fallbackJob(cronJob, set, revision);
    if (fallback === undefined) continue;
    isAffected = true;
    const earlier = jobs.find(({ metadata }) => metadata.name === fallback.metadata.name);
    const due = jobs.filter(
      (job) =>
        job !== earlier &&
        job.metadata.ownerReferences?.some((owner) => owner['name'] === name) &&
        isStuck(job, now()),
    );
    if (due.length === 0) continue;
    // As in the CronJob, a backup that is still running takes the place of this one.
    if (earlier === undefined || hasEnded(earlier) || isStuck(earlier, now())) {
      const place = { namespace, name: fallbackJobName(name) };
      await api.delete(JOBS, place, { propagationPolicy: 'Background' });
      await api.apply(JOBS, fallback);
    }
    // It would block the later runs, and hold the backup volume and a share of the quota.
    for (const job of due) await endJob(api, job);
  }
  return isAffected ? ['scheduled backups use the previous settings meanwhile'] : [];
}

/** Undefined if the CronJob shares none of the changes. */
function fallbackJob(
  { metadata: { name = '', namespace = '', uid }, spec }: CronJob,
  set: StatefulSet,
  revision: ControllerRevision,
): Job | undefined {
  const { metadata, spec: jobSpec } = spec?.jobTemplate ?? {};
  const deployed = jobSpec?.template ?? {};
  const template = withPreviousSettings(deployed, set, revision);
  // The merge adds empty lists, so the comparison is with a merge that undoes nothing.
  const unchanged = withPreviousSettings(deployed, set, { ...revision, data: set });
  if (isDeepStrictEqual(template, unchanged)) return undefined;
  return {
    metadata: {
      ...metadata,
      namespace,
      name: fallbackJobName(name),
      labels: template.metadata?.labels ?? {},
      // Not as its controller, which would report a Job that it has not created.
      ownerReferences: [{ apiVersion: 'batch/v1', kind: 'CronJob', name, uid }],
    },
    spec: { ...jobSpec, ttlSecondsAfterFinished: KEPT_SECONDS, template },
  };
}
