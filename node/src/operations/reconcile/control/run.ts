// The two ways to run: for as long as the process lives, or until the configuration is applied.
import { setMaxListeners } from 'node:events';
import { messageOf } from '../../../foundation/base/index.ts';
import {
  STALE_STATUS_MS,
  conditionLine,
  isInProgress,
  isKubernetesError,
  noticeLines,
  statusAgeMs,
  type ConditionType,
  type ReconcilerStatus,
} from '../../kubernetes/index.ts';
import { ReconcileError } from '../task.ts';
import { ReconcilerLease } from './lease.ts';
import { ControlLoop, type ControlLoopDeps, type ControlLoopOptions } from './control-loop.ts';
import { readStatus } from './status-store.ts';
import { sleepUnlessAborted } from './wakeup.ts';

const POLL_MS = 1_000;
/** Deployment tools wait for the members themselves, and may change them only after the Job. */
const AWAITED: readonly ConditionType[] = ['Certificates', 'Clients', 'Volumes', 'Backups'];

export interface RunOptions extends Omit<ControlLoopOptions, 'trustsMounted'> {
  readonly signal: AbortSignal;
  /** Called whenever the Lease could be read, which shows that the pod can work. */
  readonly onConnected: () => void;
}

/**
 * Resolves when the signal is aborted. The previous pod of the Deployment runs until this one is
 * ready, which can require applying the configuration, so this one takes the Lease from it once.
 */
export async function runForever(deps: ControlLoopDeps, options: RunOptions): Promise<void> {
  let shown = '';
  let hasLed = false;
  while (!options.signal.aborted) {
    const state = await lead(deps, { ...options, trustsMounted: false }, !hasLed).then(
      (hadLease) => {
        hasLed ||= hadLease;
        return hadLease ? 'released the Lease' : 'waiting for another pod to release the Lease';
      },
      (error: unknown) => `failed to acquire the Lease, retrying: ${messageOf(error)}`,
    );
    if (state !== shown) deps.print(state);
    shown = state;
    await sleepUnlessAborted(POLL_MS, options.signal);
  }
}

/**
 * Requests a new check and waits for its result. Whenever no reconciler holds the Lease, it does
 * the work.
 * @throws ReconcileError if a condition has failed; KubernetesError
 */
export async function runOnce(deps: ControlLoopDeps, options: RunOptions): Promise<void> {
  const finished = new AbortController();
  const signal = AbortSignal.any([options.signal, finished.signal]);
  let failures = ['interrupted before the configuration was applied'];
  const onStatus = ({ observedRequest, conditions }: ReconcilerStatus): void => {
    const awaited = conditions.filter(({ type }) => AWAITED.includes(type));
    if (observedRequest === 0 || awaited.some(isInProgress)) return;
    failures = awaited.filter(({ reason }) => reason === 'Failed').map(conditionLine);
    finished.abort();
  };
  const follow = follower(deps, { ...options, onStatus });
  while (!signal.aborted) {
    if (!(await lead(deps, { ...options, signal, onStatus, trustsMounted: true }))) await follow();
    await sleepUnlessAborted(POLL_MS, signal);
  }
  if (failures.length > 0) throw new ReconcileError(failures.join('; '));
  deps.print('done');
}

/**
 * Reconciles until the signal is aborted or the Lease is lost.
 * @returns false if another process holds the Lease
 */
async function lead(
  deps: ControlLoopDeps,
  options: RunOptions & ControlLoopOptions,
  succeeds = false,
) {
  const lease = new ReconcilerLease(deps.api, options.mounted, options.identity);
  const work = (signal: AbortSignal) => {
    // Every watch listens to the signal, which exceeds Node's default limit of listeners.
    setMaxListeners(0, signal);
    return new ControlLoop(deps, options, signal).run();
  };
  const isHeld = await lease.acquire(undefined, succeeds);
  options.onConnected();
  if (!isHeld) return false;
  await lease.holdDuring(work, options.signal);
  return true;
}

/** Returns a function that reads another reconciler's status once, and prints what has changed. */
function follower({ api, now, print }: ControlLoopDeps, options: RunOptions): () => Promise<void> {
  const startedMs = now().getTime();
  let serial = Infinity;
  let shown: string[] = [];
  return async () => {
    const stored = await readStatus(api, options.mounted);
    const { status, request } = stored;
    // The request is also written again if the status ConfigMap was deleted.
    if (request.serial < serial) {
      const reissue = options.reissue.length > 0 ? [...options.reissue] : request.reissue;
      try {
        await stored.write({ request: { serial: request.serial + 1, reissue } });
        serial = request.serial + 1;
      } catch (error) {
        if (!isKubernetesError(error) || error.status !== 409) throw error;
      }
      return;
    }
    const nowMs = now().getTime();
    const ageMs = Math.min(nowMs - startedMs, status ? statusAgeMs(status, nowMs) : Infinity);
    if (ageMs > STALE_STATUS_MS)
      throw new ReconcileError(
        `the reconciler holds the Lease, but its status is stale; check the log of Deployment ${options.mounted.name}-reconciler`,
      );
    if (status === undefined) return;
    const lines = status.conditions.flatMap((one) => [conditionLine(one), ...noticeLines(one)]);
    for (const line of lines) if (!shown.includes(line)) print(line);
    shown = lines;
    if (status.observedRequest >= serial) options.onStatus(status);
  };
}
