// Moves the members toward cluster.yaml, one step at a time: their number first, then their settings.
import { messageOf } from '../../foundation/base/index.ts';
import { scaleOnce, type ScalingHost } from './scaling.ts';

/** How often the membership is checked when no change is in progress. */
const IDLE_INTERVAL_MS = 10_000;
const BUSY_INTERVAL_MS = 250;
const RETRY_INTERVAL_MS = 1000;

type Host = ScalingHost & { readonly isStopping: boolean };

export class Maintenance {
  private readonly host: Host;
  private readonly restartOne: () => Promise<boolean>;
  private lastProblem = '';
  private dueMs = 0;

  /** @param restartOne resolves with whether a member has or had outdated settings */
  constructor(host: Host, restartOne: () => Promise<boolean>) {
    this.host = host;
    this.restartOne = restartOne;
  }

  /** The scaling that is left to do, or ''. */
  get pending(): string {
    return this.isScaling ? `scaling to ${this.host.desired} members\n${this.lastProblem}` : '';
  }

  checkSoon(): void {
    this.dueMs = 0;
  }

  async poll(): Promise<void> {
    if (Date.now() < this.dueMs) return;
    try {
      const stepped = (await scaleOnce(this.host)) || (await this.restartOne());
      this.lastProblem = '';
      this.dueMs = Date.now() + (stepped ? BUSY_INTERVAL_MS : IDLE_INTERVAL_MS);
    } catch (error) {
      this.dueMs = Date.now() + RETRY_INTERVAL_MS;
      this.explain(messageOf(error));
    }
  }

  private get isScaling(): boolean {
    const { state, desired } = this.host;
    return (
      state.members.length !== desired || state.members.some(({ phase }) => phase !== 'member')
    );
  }

  /** Reports once why a change is delayed. */
  private explain(problem: string): void {
    // It is normal for a learner to be catching up.
    const isExpected = problem.includes('in sync with leader') || !this.isScaling;
    if (isExpected || problem === this.lastProblem || this.host.isStopping) return;
    this.lastProblem = problem;
    this.host.notices.warn(`membership change failed; retrying: ${problem}`);
  }
}
