// One run of the job: it expands volumes, which is quick, then reconciles the certificates, the TLS
// policy and the declared clients, and replaces volumes last, which can take hours.
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '../base/index.ts';
import {
  EventRecorder,
  STATEFUL_SETS,
  rollForward,
  type EventText,
  type KitFile,
  type KubernetesApi,
} from '../kubernetes/index.ts';
import { realClock } from '../platform/index.ts';
import { followIssuer, followMembers } from './between-jobs.ts';
import { ClientJob } from './clients/job.ts';
import { settleClients, watchClients } from './clients/loops.ts';
import { startRolloutOfFirstRelease } from './first-release.ts';
import { newestKit } from './objects.ts';
import { queryOverHttp } from './pods.ts';
import { ReconcileError, TlsJob, type JobOptions } from './run.ts';
import { growVolumes } from './volumes/grow.ts';
import { queryPodOverHttp } from './volumes/observe.ts';
import { VolumeJob } from './volumes/replace.ts';
import { failed } from './messages.ts';

export interface ReconcileOptions extends JobOptions {
  /** Print the next step without executing it. */
  readonly dryRun: boolean;
  readonly print: (line: string) => void;
}

const COMPONENT = 'binnacle-reconcile';
const VOLUME_WAIT_MS = 60_000;
/** Certificates are backdated by an hour, so a small clock skew is harmless. */
const TOLERATED_AHEAD_MS = 5 * 60_000;

/** @throws ReconcileError if the job cannot proceed; KubernetesError if a request is rejected */
export async function reconcile(
  api: KubernetesApi,
  mounted: KitFile,
  options: ReconcileOptions,
): Promise<void> {
  const { print } = options;
  const world = worldOf(api, mounted, print);
  const { emitEvent } = world;
  if (options.dryRun) return print(`next: ${await new TlsJob(world, mounted, options).nextStep()}`);
  const clients = new ClientJob(world, mounted, options);
  const syncClientSecrets = () => clients.passOn();
  const job = new TlsJob({ ...world, syncClientSecrets }, mounted, options);
  try {
    const kit = (await newestKit(api, mounted)) ?? mounted;
    // If no member is running, only the job can start the rollout.
    const replaced = await rollForward(api, kit);
    if (replaced.length > 0) {
      const message = `recreating pods that were not running from the newest template: ${replaced.join(', ')}`;
      print(message);
      await emitEvent({ reason: 'OutdatedPodReplaced', message });
    }
    if (await startRolloutOfFirstRelease(api, kit))
      print('started the rollout, because version 0.1 members cannot start it');
    const volumes = await growVolumes(api, kit, { sleep: world.sleep, waitMs: VOLUME_WAIT_MS });
    for (const line of volumes.lines) print(line);
    if (volumes.lines.length > 0)
      await emitEvent({
        reason: 'VolumesGrown',
        message: volumes.lines.join('; '),
      });
    for (const message of volumes.warnings) {
      print(`warning: ${message}`);
      await emitEvent({ reason: 'VolumeLargerThanRequested', message });
    }
    if (volumes.classWarning !== undefined) {
      print(`warning: ${volumes.classWarning}`);
      await emitEvent({ reason: 'VolumeClassIgnored', message: volumes.classWarning });
    }
    // A revocation must not wait for a CA rotation. Failures are reported by the second attempt.
    await clients.sync().catch(() => undefined);
    // Certificates wait for every member, including one whose volume an earlier job was replacing.
    const replacement = new VolumeJob(world, kit, options);
    const unfinished = await replacement.run('finish');
    if (unfinished !== undefined) await emitEvent(failed(unfinished));
    await job.run();
    const problems = [...volumes.problems, ...(await settleClients(clients, world, options))];
    const unreplaced = unfinished ?? (await replacement.run('replace'));
    if (unreplaced !== undefined) problems.push(unreplaced);
    if (problems.length > 0) throw new ReconcileError(problems.join('; '));
  } catch (error) {
    await emitEvent(failed(messageOf(error)));
    throw error;
  } finally {
    clients.close();
  }
}

/** Keeps the declared clients, external certificates and new claims reconciled until the process is stopped. */
export function reconcileClients(
  api: KubernetesApi,
  mounted: KitFile,
  options: ReconcileOptions,
): Promise<never> {
  const world = worldOf(api, mounted, options.print);
  const clients = new ClientJob(world, mounted, options);
  return Promise.race([
    watchClients(clients, world),
    followMembers(world, mounted, options),
    followIssuer({ ...world, syncClientSecrets: () => clients.passOn() }, mounted, options),
  ]);
}

function worldOf(api: KubernetesApi, mounted: KitFile, print: (line: string) => void) {
  return {
    api,
    query: queryOverHttp,
    queryPod: queryPodOverHttp,
    now: () => earlierClock(api),
    sleep: (milliseconds: number) => sleep(milliseconds),
    print,
    emitEvent: eventEmitter(api, mounted, print),
  };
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
  let known: EventRecorder | undefined;
  return async (event) => {
    try {
      const found = known ?? (await api.find(STATEFUL_SETS, { namespace, name }));
      if (found === undefined) return; // the StatefulSet does not exist yet
      if (!(found instanceof EventRecorder)) {
        const { uid } = found.metadata;
        const about = { apiVersion: 'apps/v1', kind: 'StatefulSet', namespace, name };
        const reference = { ...about, ...(uid !== undefined && { uid }) };
        known = new EventRecorder(api, reference, COMPONENT, onError);
      }
      await known?.record(event);
    } catch (error) {
      onError(error);
    }
  };
}
