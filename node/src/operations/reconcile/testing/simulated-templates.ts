// Pod templates that pass their trial and then fail in a member, and good ones that are only slow.
// The image's name says how, and anything after a dash makes another template of that kind.
import { EVENTS, revisionOf, type ContainerStatus, type Pod } from '../../kubernetes/index.ts';
import type { Rejection } from '../rollout/client-check.ts';
import { SimulatedVolumes } from './simulated-volumes.ts';

/** Each with what the status must then say. */
export const FAILING_IMAGES = {
  tiny: /ran out of memory/,
  leaking: /ran out of memory/,
  overloaded: /ran out of memory/,
  crashing: /keeps exiting with status 1 \(no such file\)/,
  huge: /Insufficient memory/,
  overQuota: /exceeded quota/,
  sidecar: /container logs is not ready/,
  rejecting: /does not serve client shop: denied/,
  expiring: /does not serve client shop: denied/,
};
/** Both take longer than the start timeout. */
export const SLOW_IMAGES = ['opening', 'autoscaled'];

const SLOW_MS = 150_000;
const LATER_MS = 7_000;
const BACKOFF_MS = 10_000;

interface Run {
  sinceMs: number;
  restarts: number;
  lastState?: NonNullable<ContainerStatus['lastState']>;
}

const kindOf = (pod: Pod | undefined) => pod && /^[a-zA-Z]+/.exec(revisionOf(pod) ?? '')?.[0];

export class SimulatedTemplates extends SimulatedVolumes {
  /** While it is set, `overloaded` members run out of memory. */
  hasLoad = true;
  /** The members that crash with every template. */
  readonly damaged = new Set<number>();
  /** The callers that every member rejects. */
  readonly lockedOut = new Set<string>();
  /** By the pod's UID. */
  private readonly runsOf = new Map<string | undefined, Run>();

  /** Simulates the check of the client port. */
  rejections(ordinal: number): Rejection[] {
    const pod = this.pod(ordinal);
    const kind = kindOf(pod);
    const rejects =
      kind === 'rejecting' || (kind === 'expiring' && this.ageMs(pod!) > LATER_MS / 2);
    const callers = new Set([...this.lockedOut, ...(rejects ? ['client shop'] : [])]);
    return [...callers].map((caller) => ({ caller, message: 'denied', isNoSpace: false }));
  }

  override async query(address: string): ReturnType<SimulatedVolumes['query']> {
    const report = await super.query(address);
    if (!this.isOpening(this.pod(Number(address)))) return report;
    return { ...report, problem: 'the member is starting', cluster: null };
  }

  protected override createPod(pod: Pod): void {
    if (kindOf(pod) !== 'overQuota') return super.createPod(pod);
    this.report(this.set, 'FailedCreate', 'exceeded quota: exact');
  }

  protected override schedule(ordinal: number): void {
    const pod = this.pod(ordinal);
    const kind = kindOf(pod);
    const awaitsNode = kind === 'autoscaled' && this.ageMs(pod!) < SLOW_MS;
    if (pod === undefined || (kind !== 'huge' && !awaitsNode)) return super.schedule(ordinal);
    if (awaitsNode) this.report(pod, 'TriggeredScaleUp', '');
    const message = '3 Insufficient memory';
    const conditions = [
      { type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message },
    ];
    this.updatePod({ ...pod, status: { phase: 'Pending', conditions } });
  }

  protected override statusOf(pod: Pod, podIP: string, isServing: boolean) {
    const kind = kindOf(pod);
    // The constructor of the base class starts the first pods.
    if (this.runsOf === undefined) return super.statusOf(pod, podIP, isServing);
    const { member, isRunning } = this.runMember(pod, this.damaged.has(Number(podIP)));
    const ready = isServing && isRunning && !this.isOpening(pod);
    const sidecars = kind === 'sidecar' ? [{ name: 'logs', ready: false }] : [];
    return {
      ...(isRunning && { podIP }),
      conditions: [{ type: 'Ready', status: ready && sidecars.length === 0 ? 'True' : 'False' }],
      containerStatuses: [{ ...member, ready }, ...sidecars],
    };
  }

  private runMember(pod: Pod, isDamaged: boolean): { member: ContainerStatus; isRunning: boolean } {
    const kind = kindOf(pod);
    const run = this.runsOf.getOrInsert(pod.metadata.uid, { sinceMs: this.nowMs, restarts: 0 });
    const crashes = kind === 'crashing' || isDamaged;
    const leaks = kind === 'leaking' || (kind === 'overloaded' && this.hasLoad);
    const lifetimeMs = crashes || kind === 'tiny' ? 0 : leaks ? LATER_MS : Infinity;
    if (this.nowMs - run.sinceMs >= lifetimeMs) {
      const terminated = crashes
        ? { exitCode: 1, message: 'no such file' }
        : { exitCode: 137, reason: 'OOMKilled' };
      run.lastState = { terminated };
      run.restarts++;
      run.sinceMs = this.nowMs + BACKOFF_MS;
    }
    const isRunning = this.nowMs >= run.sinceMs;
    const member = {
      name: 'binnacle',
      restartCount: run.restarts - (isRunning ? 0 : 1),
      state: isRunning ? { running: {} } : { waiting: { reason: 'CrashLoopBackOff' } },
      ...(run.lastState && { lastState: run.lastState }),
    };
    return { member, isRunning };
  }

  private isOpening(pod: Pod | undefined): boolean {
    return kindOf(pod) === 'opening' && this.ageMs(pod!) < SLOW_MS;
  }

  private ageMs({ metadata }: Pod): number {
    return this.nowMs - Date.parse(metadata.creationTimestamp ?? '');
  }

  private report(
    { metadata }: { metadata: Pod['metadata'] },
    reason: string,
    message: string,
  ): void {
    const involvedObject = { apiVersion: 'v1', kind: '', namespace: '', name: '', ...metadata };
    const event = {
      involvedObject,
      reason,
      message,
      type: 'Warning',
      count: 1,
      lastTimestamp: '',
    } as const;
    this.api.put(EVENTS, { metadata: { name: reason }, ...event });
  }
}
