// Serves a lagging follower from the leader's log files once memory has dropped the entries. Under
// a steady load, a follower of a large database would otherwise need one snapshot after another.
import { formatId, type MemberId } from '../../../foundation/base/index.ts';
import { threshold } from '../../../foundation/platform/thresholds.ts';
import type { Replica } from '../../raft/index.ts';
import { CommittedReader } from '../../storage/index.ts';
import type { Entry } from '../../../foundation/wire/gen/raft.ts';
import type { MemberDeps } from './member-deps.ts';

const BATCH_BYTES = 1024 * 1024;
/** A follower that has made no request for this long has caught up, or is down. */
const IDLE_MS = 60_000;
/** A snapshot of a smaller database costs no more than the log files do. */
const LARGE_DATABASE_BYTES = threshold(256 * 1024 * 1024);

interface Follower {
  readonly reader: CommittedReader;
  /** The oldest entry that the follower may still need. */
  oldestNeeded: number;
  lastRead: { readonly index: number; readonly entries: readonly Entry[] } | 'reading' | 'none';
  usedMs: number;
  isReceivingSnapshot: boolean;
  hasStarted: boolean;
}

export class CatchUp {
  /** The simulation lowers this. */
  largeDatabaseBytes = LARGE_DATABASE_BYTES;
  private readonly deps: MemberDeps;
  private readonly replica: Replica;
  private readonly resume: () => void;
  private readonly followers = new Map<MemberId, Follower>();

  /** @param resume called when the requested entries have been read */
  constructor(deps: MemberDeps, replica: Replica, resume: () => void) {
    this.deps = deps;
    this.replica = replica;
    this.resume = resume;
  }

  /** The oldest entry that the log files must keep, if any. */
  neededIndex(): number | undefined {
    const nowMs = this.deps.world.clock.monotonicMs();
    for (const [id, { usedMs, isReceivingSnapshot }] of this.followers)
      if (!isReceivingSnapshot && nowMs - usedMs > IDLE_MS) this.followers.delete(id);
    const indexes = [...this.followers].map(([id, { oldestNeeded }]) =>
      Math.max(oldestNeeded, this.replica.matchOf(id)),
    );
    return indexes.length === 0 ? undefined : Math.min(...indexes);
  }

  /** Keeps the log after a snapshot at `index` or later until the follower has received it. */
  async whileSending(to: MemberId, index: number, arrived: Promise<boolean>): Promise<void> {
    const follower = this.add(to, index);
    follower.isReceivingSnapshot = true;
    if (!(await arrived) && this.followers.get(to) === follower) this.followers.delete(to);
    follower.isReceivingSnapshot = false;
    follower.usedMs = this.deps.world.clock.monotonicMs();
  }

  entriesFrom(to: MemberId, index: number): readonly Entry[] | 'reading' | undefined {
    if (index === 0 || !this.isWorthwhile(to, index)) return undefined;
    const follower = this.followers.get(to) ?? this.add(to, index);
    follower.usedMs = this.deps.world.clock.monotonicMs();
    follower.oldestNeeded = Math.min(follower.oldestNeeded, index);
    const { lastRead } = follower;
    if (lastRead === 'reading') return lastRead;
    if (lastRead !== 'none' && lastRead.index === index)
      return lastRead.entries.length > 1 ? lastRead.entries : undefined;
    void this.read(to, follower, index);
    return 'reading';
  }

  private isWorthwhile(to: MemberId, index: number): boolean {
    const { config, state } = this.deps;
    const lag = this.replica.log.committed - index;
    // Large entries leave memory early. A snapshot would fail the writes that wait on the follower.
    const isClose = this.replica.matchOf(to) > 0 && lag <= config.snapshotCatchupEntries;
    return isClose || this.followers.has(to) || state.backend.sizeBytes >= this.largeDatabaseBytes;
  }

  private add(to: MemberId, oldestNeeded: number): Follower {
    const { world, boot } = this.deps;
    const follower: Follower = {
      reader: new CommittedReader(world.disk, boot.paths.walDir),
      oldestNeeded,
      lastRead: 'none',
      usedMs: world.clock.monotonicMs(),
      isReceivingSnapshot: false,
      hasStarted: false,
    };
    this.followers.set(to, follower);
    return follower;
  }

  private async read(to: MemberId, follower: Follower, index: number): Promise<void> {
    const { logger } = this.deps;
    const fields = { to: formatId(to), 'from-index': index };
    follower.lastRead = 'reading';
    const entries = await follower.reader
      .read(index, this.replica.log.base, BATCH_BYTES)
      .catch((error: unknown) => {
        logger.warn('failed to read the log for a follower; sending a snapshot instead', {
          ...fields,
          error: String(error),
        });
        return [];
      });
    follower.lastRead = { index, entries };
    if (!follower.hasStarted && entries.length > 1) {
      follower.hasStarted = true;
      logger.info('sending entries from the log files to a lagging follower', fields);
    }
    this.resume();
  }
}
