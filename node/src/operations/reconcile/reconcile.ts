// Connects the reconciler's tasks to the API server, the members and the clock.
import { hostname } from 'node:os';
import type { KitFile } from '../cluster-config/index.ts';
import {
  EventRecorder,
  STATEFUL_SETS,
  type EventText,
  type KubernetesApi,
} from '../kubernetes/index.ts';
import { realClock } from '../../foundation/platform/index.ts';
import { backupTask } from './backup-task.ts';
import { CertificateTask, leavesToRetire } from './certificate-task.ts';
import { ClientJob } from './clients/job.ts';
import { ClientTask } from './clients/task.ts';
import type { ControlLoopDeps, Tasks } from './control/control-loop.ts';
import { runForever, runOnce, type RunOptions } from './control/run.ts';
import { membersTask } from './members/members-task.ts';
import { observe } from '../rotation/index.ts';
import { newestKit } from './configuration.ts';
import { queryClientPort } from './client-names.ts';
import { queryOverHttp } from './pods.ts';
import { clientCheck } from './rollout/client-check.ts';
import { RolloutTask } from './rollout/task.ts';
import type { TaskOptions } from './task.ts';
import { queryPodOverHttp } from './observation/observe.ts';
import { VolumeTask } from './volumes/task.ts';

export interface ReconcileOptions
  extends
    TaskOptions,
    Partial<Pick<RunOptions, 'signal' | 'identity' | 'onStatus' | 'onConnected'>> {
  /** Keep running until the signal is aborted. */
  readonly watch?: boolean;
  /** Print the next step for the certificates without executing it. */
  readonly dryRun?: boolean;
  /** Replace the leaf certificates that exist now. */
  readonly reissue?: boolean;
  readonly print: (line: string) => void;
}

const COMPONENT = 'binnacle-reconcile';
/** Certificates are backdated by an hour, so a small clock skew is harmless. */
const TOLERATED_AHEAD_MS = 5 * 60_000;

const TASKS: Tasks = {
  Members: (deps, _, options) => membersTask(deps, options),
  Rollout: (deps) => new RolloutTask({ ...deps, checkClients: clientCheck(deps.api, deps.now) }),
  Certificates: (deps, mounted, options) => {
    const clients = new ClientJob(deps, mounted, options);
    return new CertificateTask({ ...deps, syncClientSecrets: () => clients.passOn() }, options);
  },
  Clients: (deps, mounted, options) =>
    new ClientTask(new ClientJob(deps, mounted, options), deps.now, options),
  Volumes: (deps, _, options) => new VolumeTask(deps, options),
  Backups: backupTask,
};

/**
 * @throws ReconcileError if the configuration cannot be applied; KubernetesError if a request is
 * rejected
 */
export async function reconcile(
  api: KubernetesApi,
  mounted: KitFile,
  options: ReconcileOptions,
): Promise<void> {
  const { print, watch = false, dryRun = false } = options;
  const deps: ControlLoopDeps = {
    api,
    query: queryOverHttp,
    queryClientPort,
    queryPod: queryPodOverHttp,
    now: () => earlierClock(api),
    print,
    emitEvent: eventEmitter(api, mounted, print),
  };
  const kit = watch ? mounted : ((await newestKit(api, mounted)) ?? mounted);
  const reissue = options.reissue ? leavesToRetire(kit, await observe(api, kit, deps.now())) : [];
  if (dryRun)
    return print(
      `next: ${await new CertificateTask(deps, options).describeNextStep(kit, reissue)}`,
    );
  await (watch ? runForever : runOnce)(deps, {
    // A restarted container has the same process ID, so it need not wait for its own Lease.
    identity: `${hostname()}_${process.pid}`,
    signal: new AbortController().signal,
    onStatus: () => {},
    onConnected: () => {},
    ...options,
    tasks: TASKS,
    mounted,
    reissue,
  });
}

/**
 * Uses the API server's time if the local clock is ahead, because other machines would reject the
 * certificates as not yet valid.
 */
function earlierClock({ serverMs }: KubernetesApi): Date {
  const ownMs = realClock.wallMs();
  const isAhead = serverMs !== undefined && ownMs - serverMs > TOLERATED_AHEAD_MS;
  return new Date(isAhead ? serverMs : ownMs);
}

/** Records Events on the StatefulSet, with the UID that kubectl matches on. Never rejects. */
function eventEmitter(
  api: KubernetesApi,
  { namespace, name }: KitFile,
  print: (line: string) => void,
): (event: EventText) => Promise<void> {
  const onError = (error: unknown): void => print(`failed to record Event: ${String(error)}`);
  let known: { readonly uid: string | undefined; readonly recorder: EventRecorder } | undefined;
  return async (event) => {
    try {
      const found = await api.find(STATEFUL_SETS, { namespace, name });
      if (found === undefined) return; // the StatefulSet does not exist yet
      const { uid } = found.metadata;
      if (known === undefined || known.uid !== uid) {
        const about = { apiVersion: 'apps/v1', kind: 'StatefulSet', namespace, name };
        const reference = { ...about, ...(uid !== undefined && { uid }) };
        known = { uid, recorder: new EventRecorder(api, reference, COMPONENT, onError) };
      }
      await known.recorder.record(event);
    } catch (error) {
      onError(error);
    }
  };
}
