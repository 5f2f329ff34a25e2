// The task for the declared clients.
import { messageOf } from '../../../foundation/base/index.ts';
import {
  STOPPED,
  WaitTimer,
  deferred,
  degraded,
  failed,
  progressing,
  upToDate,
  type Outcome,
  type StepInput,
  type Task,
  type TaskOptions,
} from '../task.ts';
import { problemText } from './accounts.ts';
import { NotYet, type ClientJob } from './job.ts';

/**
 * How long a client's problem is tolerated. A new Role takes a moment to take effect, and
 * cert-manager takes a moment to issue a certificate.
 */
const PROBLEM_WAIT_MS = 30_000;

export class ClientTask implements Task {
  private readonly job: ClientJob;
  private readonly timer: WaitTimer;
  private readonly timeoutMs: number;

  constructor(job: ClientJob, now: () => Date, { gateTimeoutMs }: TaskOptions) {
    this.job = job;
    this.timer = new WaitTimer(now);
    this.timeoutMs = gateTimeoutMs;
  }

  async step({ kit, isNew }: StepInput): Promise<Outcome> {
    const { job, timer } = this;
    if (isNew) timer.reset();
    if (kit.stopped) return job.syncWhileStopped().then(() => STOPPED);
    try {
      const problems = await job.sync();
      if (problems.length === 0) {
        timer.reset();
        return upToDate(kit.clients ? `${kit.clients.length} ready` : 'none declared');
      }
      const text = problems.map(problemText).join('; ');
      if (timer.elapsedMs('clients') <= PROBLEM_WAIT_MS) return progressing(text);
      // One client's problem must not block the deployment for all, unless it locks that client
      // out.
      return problems.some(({ isLockedOut }) => isLockedOut) ? failed(text) : degraded(text);
    } catch (error) {
      if (error instanceof NotYet && error.isOpenEnded) return deferred(error.message);
      return (timer.elapsedMs('store') > this.timeoutMs ? failed : progressing)(messageOf(error));
    }
  }

  hasDrifted(): Promise<boolean> {
    return this.job.hasDrifted();
  }

  close(): void {
    this.job.close();
  }
}
