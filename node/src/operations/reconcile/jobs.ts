// Jobs share the image, the placement and other settings with the members. If those are wrong, a
// Job's pod never starts, so the Job neither fails nor records anything.
import type { KitFile } from '../cluster-config/index.ts';
import { JOBS, type Job } from '../kubernetes/index.ts';
import type { TaskDeps } from './task.ts';

/** Also lets a corrected deployment, whose Jobs can be created first, change the StatefulSet. */
const START_MS = 30_000;
const ENDED_SECONDS = 1;

type Api = TaskDeps['api'];

/** @throws KubernetesError */
export function listJobs(
  api: Api,
  { namespace, name }: KitFile,
  ...components: readonly ('reconcile' | 'backup')[]
): Promise<Job[]> {
  const labelSelector = [
    'app.kubernetes.io/name=binnacle',
    `app.kubernetes.io/instance=${name}`,
    `app.kubernetes.io/component in (${components.join()})`,
  ].join();
  return api.list(JOBS, { namespace, labelSelector });
}

export const hasEnded = ({ spec, status }: Job): boolean =>
  spec?.activeDeadlineSeconds === ENDED_SECONDS ||
  status?.conditions?.some((one) => one.status === 'True') === true;

export function isStuck(job: Job, now: Date, startMs = START_MS): boolean {
  const { metadata, spec, status } = job;
  // `kubectl binnacle` watches its own Jobs, and a restore must not be interrupted.
  const isOperators = spec?.backoffLimit === 0;
  const hasStarted = (status?.ready ?? 0) + (status?.succeeded ?? 0) > 0;
  const ageMs = now.getTime() - Date.parse(metadata.creationTimestamp ?? '');
  return !isOperators && !hasEnded(job) && !hasStarted && ageMs > startMs;
}

/**
 * Makes the Job fail, and Kubernetes delete its pod.
 * @throws KubernetesError
 */
export async function endJob(api: Api, { metadata }: Job): Promise<void> {
  const { namespace = '', name = '' } = metadata;
  const spec = { activeDeadlineSeconds: ENDED_SECONDS };
  await api.patch(JOBS, { namespace, name }, 'merge', { spec });
}

export const isScheduled = ({ metadata }: Job): boolean =>
  metadata.ownerReferences?.some((owner) => owner['kind'] === 'CronJob') === true;

/**
 * For a rollout that has failed. Deployment tools would wait for these Jobs until their timeout.
 * @throws KubernetesError
 */
export async function endInstallerJobs(
  { api, now }: Pick<TaskDeps, 'api' | 'now'>,
  kit: KitFile,
): Promise<void> {
  for (const job of await listJobs(api, kit, 'reconcile', 'backup'))
    if (!isScheduled(job) && isStuck(job, now())) await endJob(api, job);
}
