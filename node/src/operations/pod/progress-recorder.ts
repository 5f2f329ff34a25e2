// The leader records its progress outside the volumes: within a second of a change of access, and
// otherwise twice a minute and when it stops.
import { pause, waitAtMost, type Logger } from '../../foundation/base/index.ts';
import { isKubernetesError, type DataMark } from '../kubernetes/index.ts';
import type { RunningMember } from '../../store/server/index.ts';
import type { ProgressStore } from './progress-store.ts';

const CHECK_INTERVAL_MS = 1_000;
/** A recovery raises the revision by far more than a cluster can issue in this time. */
const RECORD_INTERVAL_MS = 30_000;
/** An outage of the API server must not use up the pod's grace period. */
const LAST_RECORD_TIMEOUT_MS = 2_000;

export class ProgressRecorder {
  private readonly running: RunningMember;
  private readonly data: DataMark;
  private readonly store: ProgressStore;
  private readonly logger: Logger;
  private last: { readonly access: string; readonly atMs: number } | undefined;
  private problem: string | undefined;

  constructor(running: RunningMember, data: DataMark, store: ProgressStore, logger: Logger) {
    this.running = running;
    this.data = data;
    this.store = store;
    this.logger = logger;
  }

  /** Never rejects. */
  async run(stopping: AbortSignal): Promise<void> {
    const { clock } = this.running.member.world;
    while (!stopping.aborted) {
      const { last } = this;
      const isCurrent =
        last?.access === this.access && clock.monotonicMs() - last.atMs < RECORD_INTERVAL_MS;
      if (!isCurrent) await this.record();
      await pause(clock, CHECK_INTERVAL_MS);
    }
  }

  /** Never rejects. */
  async recordLast(): Promise<void> {
    await waitAtMost(this.running.member.world.clock, LAST_RECORD_TIMEOUT_MS, this.record());
  }

  private get access(): string {
    const { revision, isEnabled } = this.running.member.state.auth;
    return `${revision} ${isEnabled}`;
  }

  /** Data that does not serve is a placeholder, or belongs to a request that can be canceled. */
  private async record(): Promise<void> {
    const { member, isServing } = this.running;
    if (!isServing || !member.isLeader) return;
    const attempt = { access: this.access, atMs: member.world.clock.monotonicMs() };
    try {
      const hasAccounts = await this.store.write({
        ...this.data,
        index: member.raft().appliedIndex,
        revision: member.store.revision,
        voters: member.membership.voters().length,
        accounts: member.state.auth.records.accounts,
      });
      this.last = attempt;
      this.report(hasAccounts ? undefined : 'the users and roles do not fit into a Secret');
    } catch (error) {
      // Only a deployment or the reconciler can fix these, so retrying every second is pointless.
      if (isKubernetesError(error) && [403, 404].includes(error.status)) this.last = attempt;
      this.report(String(error));
    }
  }

  private report(problem: string | undefined): void {
    if (problem !== undefined && problem !== this.problem)
      this.logger.warn("failed to record the cluster's progress", { error: problem });
    this.problem = problem;
  }
}
