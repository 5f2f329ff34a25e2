// Serves a lagging follower from the leader's log files once memory has dropped the entries. Under
// a steady load, a follower of a large database would otherwise need one snapshot after another.
import { formatId, type Logger, type MemberId, type World } from '../../base/index.ts';
import type { Log } from '../../raft/index.ts';
import { CommittedReader } from '../../storage/index.ts';
import type { Entry } from '../../wire/gen/raft.ts';

const BATCH_BYTES = 1024 * 1024;
/** A follower that has made no request for this long has caught up, or is down. */
const IDLE_MS = 60_000;
/** A snapshot of a smaller database costs no more than the log files do. */
const LARGE_DATABASE_BYTES = 256 * 1024 * 1024;

export interface CatchUpDeps {
  readonly world: World;
  readonly logger: Logger;
  readonly walDir: string;
  readonly memory: Log;
  /** `--snapshot-catchup-entries` */
  readonly catchUpEntries: number;
  readonly databaseBytes: () => number;
  /** The last entry that the follower has acknowledged, or 0. */
  readonly matchOf: (id: MemberId) => number;
  /** Called when the requested entries have been read. */
  readonly resume: () => void;
}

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
  private readonly deps: CatchUpDeps;
  private readonly followers = new Map<MemberId, Follower>();

  constructor(deps: CatchUpDeps) {
    this.deps = deps;
  }

  /** The oldest entry that the log files must keep, if any. */
  neededIndex(): number | undefined {
    const nowMs = this.deps.world.clock.monotonicMs();
    for (const [id, { usedMs, isReceivingSnapshot }] of this.followers)
      if (!isReceivingSnapshot && nowMs - usedMs > IDLE_MS) this.followers.delete(id);
    const indexes = [...this.followers].map(([id, { oldestNeeded }]) =>
      Math.max(oldestNeeded, this.deps.matchOf(id)),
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
    const { databaseBytes, matchOf, memory, catchUpEntries } = this.deps;
    // Large entries leave memory early. A snapshot would fail the writes that wait on the follower.
    const isClose = matchOf(to) > 0 && memory.committed - index <= catchUpEntries;
    return isClose || this.followers.has(to) || databaseBytes() >= this.largeDatabaseBytes;
  }

  private add(to: MemberId, oldestNeeded: number): Follower {
    const { world, walDir } = this.deps;
    const follower: Follower = {
      reader: new CommittedReader(world.disk, walDir),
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
    const { memory, logger, resume } = this.deps;
    const fields = { to: formatId(to), 'from-index': index };
    follower.lastRead = 'reading';
    const entries = await follower.reader
      .read(index, memory.base, BATCH_BYTES)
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
    resume();
  }
}
