// A database can be ahead of its log after a power failure, and the member then waits for the
// leader to resend the entries. This detects that they will never come, because the cluster has
// lost them or the database's consistent index is damaged.
import { equalBytes, type Timer } from '../../../foundation/base/index.ts';
import { mayContain, type Replica } from '../../raft/index.ts';
import type { HistoryDeps } from '../deps.ts';
import { entryText } from './landmarks.ts';

/**
 * How many low read indexes prove the loss. One does not, because a sole etcd voter responds with
 * an outdated read index just after it starts.
 */
const LOW_READ_INDEXES = 3;
const ROUNDS_PER_WARNING = 5;

export class LostEntries {
  private readonly deps: HistoryDeps;
  private readonly replica: Replica;
  private readonly onLost: (reason: string) => void;
  private context: Uint8Array | undefined;
  private lowReadIndexes = 0;
  private rounds = 0;
  private timer: Timer | undefined;

  constructor(deps: HistoryDeps, replica: Replica, onLost: (reason: string) => void) {
    this.deps = deps;
    this.replica = replica;
    this.onLost = onLost;
  }

  /** Describes the gap between the log and the database, while there is one. */
  get gap(): string | undefined {
    if (!this.replica.gate.isBehindDatabase) return undefined;
    const last = entryText(this.replica.log.last);
    return `the database is at ${entryText(this.deps.boot.stored)}, but the log ends at ${last}`;
  }

  start(): void {
    if (!this.replica.gate.isBehindDatabase) return;
    const { world, config } = this.deps;
    this.timer = world.clock.after(config.electionTimeoutMs, () => this.round());
  }

  stop(): void {
    this.timer?.cancel();
  }

  /**
   * A read index is confirmed by a quorum, so it covers everything committed before this start.
   * @returns whether the response belongs to a request of this check
   */
  onReadIndex(context: Uint8Array, index: number): boolean {
    if (this.context === undefined || !equalBytes(context, this.context)) return false;
    const { stored } = this.deps.boot;
    if (index < stored.index && ++this.lowReadIndexes === LOW_READ_INDEXES)
      this.onLost(
        `the database is at ${entryText(stored)}, but the cluster has committed only ${index} entries`,
      );
    return true;
  }

  private round(): void {
    const { gap, replica } = this;
    if (gap === undefined) return;
    const { world, logger, onFatal } = this.deps;
    if (++this.rounds % ROUNDS_PER_WARNING === 0)
      logger.warn('waiting for a member that has the entries missing from the log', { gap });
    if (replica.leader === 0n) this.queryVoters(gap).catch(onFatal);
    else replica.read((this.context = world.random.bytes(16)));
    this.start();
  }

  /** Queries the voters directly, because there is no read index without a leader. */
  private async queryVoters(gap: string): Promise<void> {
    const { state, boot, calls } = this.deps;
    const others = state.membership.voters().filter(({ id }) => id !== boot.localId);
    const replies = await Promise.all(
      others.map((one) => calls.peerReport(one, boot.clusterId, boot.localId).catch(() => {})),
    );
    const isLost = replies.every(
      (reply) =>
        reply !== undefined && 'report' in reply && !mayContain(reply.report.last, boot.stored),
    );
    if (isLost && this.replica.gate.isBehindDatabase)
      this.onLost(`${gap}, and no other voting member has that entry`);
  }
}
