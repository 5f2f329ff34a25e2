// Does the work that the replica hands out. Writing, sending and applying never wait for each
// other.
import { present, type Clock, type Timer } from '../../../foundation/base/index.ts';
import type { DiskWrite, Replica } from '../../raft/index.ts';
import type { Wal } from '../../storage/index.ts';
import type { Entry, Message, Snapshot } from '../../../foundation/wire/gen/raft.ts';
import type { Snapshot as SnapshotRecord } from '../../../foundation/wire/gen/record.ts';

/** How long a message that no request is waiting for may be deferred, so that it can be batched. */
const DEFER_MS = 5;

export interface ReplicaDriverDeps {
  readonly replica: Replica;
  readonly wal: Wal;
  readonly clock: Clock;
  /** Passes queued requests to the replica. */
  readonly gather: () => void;
  readonly send: (messages: readonly Message[]) => void;
  /** Returns a promise if the work continues in the background. */
  readonly apply: (entries: readonly Entry[]) => Promise<void> | undefined;
  readonly install: (snapshot: Snapshot) => Promise<void>;
  readonly onApplied: () => void;
  readonly syncs: { syncStarted(): void; syncFinished(): void };
  readonly hasConcurrentWriters: () => boolean;
  readonly onFatal: (error: unknown) => void;
}

export class ReplicaDriver {
  private readonly deps: ReplicaDriverDeps;
  private isScheduled = false;
  private isStopped = false;
  private writing: Promise<void> | undefined;
  private applying: Promise<void> | undefined;
  private deferral: Timer | undefined;
  /** The index of the newest snapshot record in the WAL. */
  private recordedIndex: number;

  constructor(deps: ReplicaDriverDeps) {
    this.deps = deps;
    this.recordedIndex = deps.replica.log.base.index;
  }

  /** Whether a snapshot, a large entry or a full database batch holds up further entries. */
  get isApplying(): boolean {
    return this.applying !== undefined;
  }

  /** Call after any event. Under load, all events of an event-loop iteration share one run. */
  readonly wake = (): void => {
    if (this.isScheduled) return;
    this.isScheduled = true;
    const { clock } = this.deps;
    if (clock.afterBatch === undefined) clock.soon(this.runScheduled);
    else clock.afterBatch(this.runScheduled);
  };

  run(sendsDeferred = false): void {
    if (this.isStopped) return;
    const { replica, gather, send } = this.deps;
    try {
      gather();
      const write = replica.startWrite();
      const messages = replica.flush(sendsDeferred);
      if (messages.length > 0) send(messages);
      if (write !== undefined) this.write(write);
      if (this.applying === undefined) this.apply();
      this.timeDeferral();
    } catch (error) {
      this.fail(error);
    }
  }

  /** Resolves once the log on disk reaches `index`. */
  async whenDurable(index: number): Promise<void> {
    const { replica } = this.deps;
    while (replica.log.durable < index) {
      if (this.writing === undefined)
        this.write(present(replica.startWrite(), 'entries that are not durable need a write'));
      await this.writing;
    }
  }

  /** Records a local snapshot, unless the log already continues after one from the leader. */
  async saveRecord(record: SnapshotRecord): Promise<void> {
    if (record.index <= this.recordedIndex) return;
    this.recordedIndex = record.index;
    // At startup, a snapshot record is ignored unless the commit index on disk has reached it.
    await Promise.all([this.saveCommitIndex(), this.deps.wal.saveSnapshot(record)]);
  }

  /** Writes the remaining entries, so that the log on disk covers everything that was applied. */
  async stop(): Promise<void> {
    this.isStopped = true;
    this.deferral?.cancel();
    await this.applying;
    await this.whenDurable(this.deps.replica.log.lastIndex);
    await this.saveCommitIndex();
  }

  private readonly runScheduled = (): void => {
    this.isScheduled = false;
    this.run();
  };

  private readonly fail = (error: unknown): void => {
    this.isStopped = true;
    this.deps.onFatal(error);
  };

  private saveCommitIndex(): Promise<void> {
    return this.deps.wal.save(this.deps.replica.status.hardState, [], false);
  }

  private write({ snapshot, entries, hardState }: DiskWrite): void {
    const { replica, wal, syncs, hasConcurrentWriters } = this.deps;
    const { voters, learners } = replica.status;
    // A blocking call is cheaper, but only a member without peers uses it. One with peers must keep
    // serving while its disk hangs.
    wal.writesMayBlock = replica.isLeader && voters.size + learners.size === 1;
    const syncMayBlock = wal.writesMayBlock && entries.length === 1 && !hasConcurrentWriters();
    syncs.syncStarted();
    if (snapshot !== undefined) {
      const record = present(snapshot.metadata, 'a snapshot has metadata');
      this.recordedIndex = record.index;
      wal.saveSnapshot(record).catch(() => undefined); // the next save then fails too
    }
    this.writing = wal.save(hardState, entries, true, syncMayBlock).then(this.onWritten);
    this.writing.catch(this.fail);
  }

  private readonly onWritten = (): void => {
    this.writing = undefined;
    this.deps.syncs.syncFinished();
    this.deps.replica.finishWrite();
    this.run();
  };

  private apply(): void {
    const { replica, apply, install } = this.deps;
    const work = replica.nextToApply();
    if (work === undefined) return;
    const isEntries = Array.isArray(work);
    const index = isEntries ? replica.log.applied + work.length : replica.log.base.index;
    const pending = isEntries ? apply(work) : install(work);
    if (pending === undefined) this.onApplied(index);
    else this.applying = pending.then(() => this.onApplied(index)).catch(this.fail);
  }

  private onApplied(index: number): void {
    const { replica, clock, onApplied } = this.deps;
    this.applying = undefined;
    replica.appliedTo(index);
    // A backlog continues after the queued events, so that it cannot starve them.
    if (index < replica.log.committed && !this.isScheduled) {
      this.isScheduled = true;
      clock.soon(this.runScheduled);
    }
    onApplied();
  }

  private timeDeferral(): void {
    if (this.deps.replica.hasDeferred) {
      this.deferral ??= this.deps.clock.after(DEFER_MS, this.sendDeferred);
    } else if (this.deferral !== undefined) {
      this.deferral.cancel();
      this.deferral = undefined;
    }
  }

  private readonly sendDeferred = (): void => {
    this.deferral = undefined;
    this.run(true);
  };
}
