// Takes the steps of one task. It turns errors into outcomes, reports them, and decides when the
// next step is due.
import { messageOf, printable } from '../../../foundation/base/index.ts';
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

/** No response, a conflict, throttling or a server error. */
const isTransient = (error: unknown): boolean =>
  isKubernetesError(error) && ([0, 409, 429].includes(error.status) || error.status >= 500);

export class TaskRunner {
  private readonly type: ConditionType;
  private readonly deps: Deps;
  private readonly graceMs: number;
  private readonly errors: WaitTimer;
  /** The outcome of the last step that finished. */
  private lastKnown: Outcome | undefined;
  private changesInARow = 0;
  private shown: string[] = [];
  private reportedMs = -Infinity;

  constructor(type: ConditionType, deps: Deps, { gateTimeoutMs }: TaskOptions) {
    this.type = type;
    this.deps = deps;
    this.graceMs = Math.min(gateTimeoutMs, ERROR_GRACE_MS);
    this.errors = new WaitTimer(deps.now);
  }

  /**
   * Never rejects.
   * @returns undefined after a transient error, which shows nothing about the cluster
   */
  async attempt(step: () => Promise<Outcome>): Promise<Outcome | undefined> {
    let outcome: Outcome;
    try {
      outcome = this.lastKnown = await step();
      this.errors.reset();
    } catch (error) {
      const persists = this.errors.elapsedMs('') > this.graceMs;
      outcome = persists ? failed(messageOf(error)) : progressing(`retrying: ${messageOf(error)}`);
      if (!persists && isTransient(error)) return void this.log([outcome.message]);
      if (isKubernetesError(error)) outcome = this.withLastKnown(outcome);
    }
    this.changesInARow = outcome.hasActed === true ? this.changesInARow + 1 : 0;
    if (this.changesInARow > MAX_CHANGES_IN_A_ROW)
      outcome = failed(
        `changes do not last (${outcome.message}); check whether another tool is modifying the same objects`,
      );
    await this.report(outcome);
    return outcome;
  }

  private withLastKnown({ reason, message }: Outcome): Outcome {
    if (this.lastKnown === undefined) return { reason, message };
    const { message: state, notices, outdatedClients } = this.lastKnown;
    return { reason, message: `${message}; last known state: ${state}`, notices, outdatedClients };
  }

  private log(lines: string[]): void {
    for (const line of lines)
      if (!this.shown.includes(line))
        this.deps.print(printable(`${this.type.toLowerCase()}: ${line}`));
    this.shown = lines;
  }

  private async report(outcome: Outcome): Promise<void> {
    const { now, emitEvent } = this.deps;
    const { message, notices = [], outdatedClients = [] } = outcome;
    this.log([message, ...notices, ...outdatedClients]);
    const nowMs = now().getTime();
    // The backup job reports its own failures.
    if (!needsAttention(outcome) || this.type === 'Backups') this.reportedMs = -Infinity;
    else if (nowMs - this.reportedMs >= EVENT_INTERVAL_MS) {
      this.reportedMs = nowMs;
      await emitEvent({ reason: 'ReconcileFailed', message });
    }
  }
}

export async function untilDue(
  task: Task,
  outcome: Outcome | undefined,
  wakeup: Wakeup,
): Promise<void> {
  if (outcome === undefined || outcome.reason === 'Progressing')
    return void (await wakeup.wait(POLL_MS));
  if (needsAttention(outcome)) return void (await wakeup.wait(SLOW_POLL_MS));
  const isOpen = outcome.reason === 'Deferred' || outcome.outdatedClients !== undefined;
  const limitMs = isOpen ? DEFERRED_POLL_MS : RESYNC_MS;
  for (let waitedMs = 0; waitedMs < limitMs; waitedMs += SLOW_POLL_MS)
    if ((await wakeup.wait(SLOW_POLL_MS)) || (await task.hasDrifted?.())) return;
}
