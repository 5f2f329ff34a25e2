// Combines the tasks' latest outcomes into one status. An outcome counts only for what its step has
// seen.
import {
  CONDITION_TYPES,
  RECONCILER_STOPPED,
  type ConditionType,
  type ReconcilerStatus,
  type StatusCondition,
} from '../../kubernetes/index.ts';
import type { Outcome } from '../task.ts';

/** What was current when a step began. */
export interface Basis {
  readonly configuration: string;
  readonly request: number;
  /** How many changes the tasks had made. One task's change can give another one work. */
  readonly changes: number;
}

const PENDING: Outcome = { reason: 'Pending', message: 'not checked yet' };

export class StatusBoard {
  private readonly results = new Map<ConditionType, Basis & { outcome: Outcome; atMs: number }>();
  private readonly identity: string;
  private readonly startedMs: number;

  constructor(identity: string, now: Date) {
    this.identity = identity;
    this.startedMs = now.getTime();
  }

  record(type: ConditionType, basis: Basis, outcome: Outcome, now: Date): void {
    this.results.set(type, { ...basis, outcome, atMs: now.getTime() });
  }

  status(current: Basis, previous: ReconcilerStatus | undefined, now: Date): ReconcilerStatus {
    const results = CONDITION_TYPES.map((type) => this.results.get(type));
    const isCurrent = results.every(
      (one) =>
        one?.configuration === current.configuration &&
        one.request === current.request &&
        one.changes === current.changes,
    );
    const oldestMs = Math.min(...results.map((one) => one?.atMs ?? this.startedMs));
    return {
      reconciler: this.identity,
      observedConfiguration: current.configuration,
      observedRequest: isCurrent ? current.request : 0,
      // The time is rounded down to a minute, so that one round of checks causes one write.
      lastProbeTime: new Date(oldestMs - (oldestMs % 60_000)).toISOString(),
      conditions: CONDITION_TYPES.map((type, index): StatusCondition => {
        const result = results[index];
        const { reason, message, notices, outdatedClients } =
          result?.configuration === current.configuration ? result.outcome : PENDING;
        const status = reason === 'UpToDate' ? 'True' : reason === 'Pending' ? 'Unknown' : 'False';
        const same = previous?.conditions.find((one) => one.type === type && one.status === status);
        const lastTransitionTime = same?.lastTransitionTime ?? now.toISOString();
        return { type, status, reason, message, lastTransitionTime, notices, outdatedClients };
      }),
    };
  }
}

export function withdrawn(last: ReconcilerStatus, now: Date): ReconcilerStatus {
  const unknown = { status: 'Unknown', reason: 'Pending', message: RECONCILER_STOPPED } as const;
  const lastTransitionTime = now.toISOString();
  const conditions = CONDITION_TYPES.map((type) => ({ type, ...unknown, lastTransitionTime }));
  return { ...last, observedRequest: 0, conditions };
}
