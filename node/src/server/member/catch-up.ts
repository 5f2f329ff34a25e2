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
  readonly databaseBytes: () => number;
  /** The last entry that the follower has acknowledged, or 0. */
  readonly matchOf: (id: MemberId) => number;
  /** Entries have been read. */
  readonly resume: () => void;
}

interface Follower {
  readonly reader: CommittedReader;
  /** It needs nothing before this entry. */
  readonly floor: number;
  /** The index of the last read, and its result. Undefined while the read is in progress. */
  index: number;
  batch: readonly Entry[] | undefined;
  /** Infinity during a snapshot transfer. */
  usedMs: number;
  hasStarted: boolean;
}

export class CatchUp {
  private readonly deps: CatchUpDeps;
  private readonly followers = new Map<MemberId, Follower>();

  constructor(deps: CatchUpDeps) {
    this.deps = deps;
  }

  /** The oldest entry that the log files must keep, if any. */
  neededIndex(): number | undefined {
    const nowMs = this.deps.world.clock.monotonicMs();
    for (const [id, { usedMs }] of this.followers)
      if (nowMs - usedMs > IDLE_MS) this.followers.delete(id);
    const indexes = [...this.followers].map(([id, { floor }]) =>
      Math.max(floor, this.deps.matchOf(id)),
    );
    return indexes.length === 0 ? undefined : Math.min(...indexes);
  }

  /** Keeps the log after a snapshot at `index` or later until the follower has received it. */
  async whileSending(to: MemberId, index: number, arrived: Promise<boolean>): Promise<void> {
    const follower = this.add(to, index, Infinity);
    if (await arrived) follower.usedMs = this.deps.world.clock.monotonicMs();
    else if (this.followers.get(to) === follower) this.followers.delete(to);
  }

  entriesFrom(to: MemberId, index: number): readonly Entry[] | 'reading' | undefined {
    const { world, databaseBytes, matchOf } = this.deps;
    const nowMs = world.clock.monotonicMs();
    let follower = this.followers.get(to);
    if (follower === undefined) {
      if (index === 0 || databaseBytes() < LARGE_DATABASE_BYTES) return undefined;
      follower = this.add(to, matchOf(to) || index, nowMs);
    }
    follower.usedMs = Math.max(follower.usedMs, nowMs);
    if (follower.batch === undefined) return 'reading';
    if (follower.index === index) return follower.batch.length > 1 ? follower.batch : undefined;
    void this.read(to, follower, index);
    return 'reading';
  }

  private add(to: MemberId, floor: number, usedMs: number): Follower {
    const reader = new CommittedReader(this.deps.world.disk, this.deps.walDir);
    const follower: Follower = { reader, floor, index: -1, batch: [], usedMs, hasStarted: false };
    this.followers.set(to, follower);
    return follower;
  }

  private async read(to: MemberId, follower: Follower, index: number): Promise<void> {
    const { memory, logger, resume } = this.deps;
    const fields = { to: formatId(to), 'from-index': index };
    follower.index = index;
    follower.batch = undefined;
    follower.batch = await follower.reader
      .read(index, memory.base, BATCH_BYTES)
      .catch((error: unknown) => {
        logger.warn('failed to read the log for a follower; sending a snapshot instead', {
          ...fields,
          error: String(error),
        });
        return [];
      });
    if (!follower.hasStarted && follower.batch.length > 1) {
      follower.hasStarted = true;
      logger.info('sending entries from the log files to a lagging follower', fields);
    }
    resume();
  }
}
