// Takes the steps of one task. It turns errors into outcomes, reports them, and decides when the
// next step is due.
import { messageOf, printable } from '../../base/index.ts';
import { isKubernetesError, needsAttention, type ConditionType } from '../../kubernetes/index.ts';
import {
  WaitTimer,
  failed,
  progressing,
  type Outcome,
  type Task,
  type TaskDeps,
  type TaskOptions,
} from '../task.ts';
import type { Wakeup } from './wakeup.ts';

const POLL_MS = 1_000;
const SLOW_POLL_MS = 10_000;
/** A periodic step finds what no watch reports, such as a certificate that becomes due. */
const RESYNC_MS = 3 * 60_000;
const DEFERRED_POLL_MS = 30_000;
/**
 * Errors are tolerated for this long, because a deployment updates the Role and the configuration
 * one at a time.
 */
const ERROR_GRACE_MS = 30_000;
/** Events expire after an hour, so a lasting problem is reported again. */
const EVENT_INTERVAL_MS = 30 * 60_000;
/** Stops a task that loops. No task needs this many changes without waiting once. */
const MAX_CHANGES_IN_A_ROW = 100;

type Deps = Pick<TaskDeps, 'now' | 'print' | 'emitEvent'>;

export class TaskRunner {
  private readonly type: ConditionType;
  private readonly deps: Deps;
  private readonly graceMs: number;
  private readonly errors: WaitTimer;
  private changesInARow = 0;
  private shown: string[] = [];
  private reportedMs = -Infinity;

  constructor(type: ConditionType, deps: Deps, { gateTimeoutMs }: TaskOptions) {
    this.type = type;
    this.deps = deps;
    this.graceMs = Math.min(gateTimeoutMs, ERROR_GRACE_MS);
    this.errors = new WaitTimer(deps.now);
  }

  /** Never rejects. */
  async attempt(step: () => Promise<Outcome>): Promise<Outcome> {
    let outcome: Outcome;
    try {
      outcome = await step();
      this.errors.reset();
    } catch (error) {
      const isConflict = isKubernetesError(error) && error.status === 409;
      if (this.errors.elapsedMs('') > this.graceMs) outcome = failed(messageOf(error));
      else outcome = progressing(`retrying: ${isConflict ? error.operation : messageOf(error)}`);
    }
    this.changesInARow = outcome.hasActed === true ? this.changesInARow + 1 : 0;
    if (this.changesInARow > MAX_CHANGES_IN_A_ROW)
      outcome = failed(
        `changes do not last (${outcome.message}); check whether another tool is modifying the same objects`,
      );
    await this.report(outcome);
    return outcome;
  }

  private async report(outcome: Outcome): Promise<void> {
    const { now, print, emitEvent } = this.deps;
    const { message, notices = [], outdatedClients = [] } = outcome;
    const lines = [message, ...notices, ...outdatedClients];
    for (const line of lines)
      if (!this.shown.includes(line)) print(printable(`${this.type.toLowerCase()}: ${line}`));
    this.shown = lines;
    const nowMs = now().getTime();
    // The backup job reports its own failures.
    if (!needsAttention(outcome) || this.type === 'Backups') this.reportedMs = -Infinity;
    else if (nowMs - this.reportedMs >= EVENT_INTERVAL_MS) {
      this.reportedMs = nowMs;
      await emitEvent({ reason: 'ReconcileFailed', message });
    }
  }
}

export async function untilDue(task: Task, outcome: Outcome, wakeup: Wakeup): Promise<void> {
  if (outcome.reason === 'Progressing') return void (await wakeup.wait(POLL_MS));
  if (needsAttention(outcome)) return void (await wakeup.wait(SLOW_POLL_MS));
  const isOpen = outcome.reason === 'Deferred' || outcome.outdatedClients !== undefined;
  const limitMs = isOpen ? DEFERRED_POLL_MS : RESYNC_MS;
  for (let waitedMs = 0; waitedMs < limitMs; waitedMs += SLOW_POLL_MS)
    if ((await wakeup.wait(SLOW_POLL_MS)) || (await task.hasDrifted?.())) return;
}
