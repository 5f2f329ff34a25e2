// The Ready loop: writes raft's entries to the WAL, sends its messages, applies committed entries,
// and then advances raft (etcd: server/etcdserver/raft.go).
//
// One Ready is handled at a time. Messages and proposals that arrive during its WAL write are
// batched into the next Ready, so they share one write and one sync.
import { NO_MEMBER, assert, type Clock, type MemberId } from '../../base/index.ts';
import {
  MessageType,
  type Entry,
  type HardState,
  type Message,
  type Snapshot,
} from '../../wire/gen/raft.ts';
import type { Ready, RawNode } from '../../raft/index.ts';
import { SnapshotInstaller } from './snapshot-installer.ts';
import type { MemberTransport } from './member-transport.ts';

export interface RaftLoopDeps {
  readonly node: RawNode;
  readonly log: RaftLog;
  /**
   * Whether the first Ready carries the bootstrap entries, which count as committed although they
   * are not on any disk yet.
   */
  readonly isBootstrapping: boolean;
  /** Undefined until the member has started. */
  readonly transport: () => Pick<MemberTransport, 'send' | 'flush'> | undefined;
  /** Whether more than one local client is waiting for a write. */
  readonly hasConcurrentWriters: () => boolean;
  /** Whether any local client is waiting for entries to be applied. */
  readonly isAwaited: () => boolean;
  /**
   * Applies committed entries in order. Slow work continues concurrently with the loop: a promise
   * is returned, and no further entries are passed until it resolves.
   */
  readonly applyEntries: (entries: readonly Entry[]) => Promise<void> | undefined;
  /**
   * Installs a snapshot from the leader that is already recorded in the WAL. The loop keeps running
   * but applies nothing meanwhile.
   */
  readonly installSnapshot: (snapshot: Snapshot) => Promise<void>;
  /** Sends this member's database for a MsgSnap, which raft cannot fill in itself. */
  readonly sendSnapshot: (message: Message) => void;
  /** Called with the number of heartbeats about to be sent. */
  readonly onHeartbeats: (count: number) => void;
  /** Brackets each write that the loop waits for. */
  readonly syncs: { syncStarted(lastIndex: number): void; syncFinished(): void };
  readonly onReadState: (context: Uint8Array, index: number) => void;
  readonly onLeader: (leader: MemberId, role: string) => void;
  readonly onAdvanced: () => void;
  /** Passes queued proposals and reads to raft. Called before checking for a Ready. */
  readonly gather: () => void;
  readonly clock: Pick<Clock, 'soon' | 'afterBatch'>;
  readonly onFatal: (error: unknown) => void;
}

/** Raft's log storage: the WAL and its in-memory copy. */
export interface RaftLog {
  /**
   * With `mustSync`, the data is durable when the promise resolves. `mayBlock` allows blocking I/O
   * because the thread is otherwise idle.
   */
  save(
    hardState: HardState | undefined,
    entries: readonly Entry[],
    mustSync: boolean,
    mayBlock: boolean,
  ): Promise<void>;
  saveSnapshot(snapshot: Snapshot): Promise<void>;
  applySnapshot(snapshot: Snapshot): void;
  append(entries: readonly Entry[]): void;
}

export class RaftLoop {
  private readonly deps: RaftLoopDeps;
  private scheduled = false;
  private running = false;
  private stopped = false;
  private isLeader = false;
  private isBootstrapping: boolean;
  private current: Promise<void> = Promise.resolve();
  private applying: Promise<void> | undefined;
  private readonly appendResponses = new AppendResponseFilter();
  private readonly installer: SnapshotInstaller;
  leader: MemberId = NO_MEMBER;

  constructor(deps: RaftLoopDeps) {
    this.deps = deps;
    this.isBootstrapping = deps.isBootstrapping;
    this.installer = new SnapshotInstaller({
      node: deps.node,
      install: (snapshot) =>
        this.applying === undefined
          ? deps.installSnapshot(snapshot)
          : this.applying.then(() => deps.installSnapshot(snapshot)),
      wake: () => this.wake(),
      onFatal: deps.onFatal,
    });
  }

  /**
   * Call after passing anything to raft. Under load, the loop runs once for all calls in the same
   * event-loop iteration.
   */
  wake(): void {
    if (!this.isAsleep) return;
    this.scheduled = true;
    const { clock } = this.deps;
    if (clock.afterBatch === undefined) clock.soon(this.start);
    else clock.afterBatch(this.start);
  }

  /** For timers, which usually leave nothing to do. */
  wakeIfReady(): void {
    if (this.isAsleep && this.hasReady()) this.wake();
  }

  /** Continues a backlog after the queued events, so that it cannot starve them. */
  private resumeSoon(): void {
    if (!this.isAsleep) return;
    this.scheduled = true;
    this.deps.clock.soon(this.start);
  }

  private get isAsleep(): boolean {
    return !this.scheduled && !this.running && !this.stopped;
  }

  private readonly start = (): void => {
    this.scheduled = false;
    this.run().catch((error: unknown) => this.deps.onFatal(error));
  };

  stop(): void {
    this.stopped = true;
  }

  /** Resolves once the current Ready is handled and applied, and no snapshot is being installed. */
  async idle(): Promise<void> {
    await this.current;
    await this.applying;
    await this.installer.idle();
  }

  private async run(): Promise<void> {
    if (this.running) return;
    this.running = true;
    try {
      this.current = this.handleAll();
      await this.current;
    } finally {
      this.running = false;
    }
    if (!this.stopped && this.hasReady()) this.resumeSoon();
  }

  private hasReady(): boolean {
    this.deps.gather();
    return this.deps.node.hasReady();
  }

  private async handleAll(): Promise<void> {
    const { node } = this.deps;
    let wasApplying = false;
    while (!this.stopped && this.hasReady()) {
      const ready = node.ready();
      await this.handle(ready);
      // A large backlog of committed entries arrives in chunks with no I/O in between. Yield so
      // that messages from the leader are still processed: `run` resumes after the queued events.
      const isApplying = ready.entries.length === 0 && ready.committedEntries.length > 0;
      if (isApplying && wasApplying) return;
      wasApplying = isApplying;
    }
  }

  private async handle(ready: Ready): Promise<void> {
    const { node, log } = this.deps;
    const transport = this.deps.transport();
    if (ready.softState !== undefined) {
      this.leader = ready.softState.leader;
      this.isLeader = ready.softState.role === 'leader';
      this.deps.onLeader(ready.softState.leader, ready.softState.role);
    }
    for (const state of ready.readStates) this.deps.onReadState(state.context, state.index);

    // A leader replicates in parallel with its own write, but a follower acknowledges only what is
    // on disk (Raft thesis §10.2.1).
    const sentAsLeader = this.isLeader;
    if (sentAsLeader) transport?.send(this.outgoing(ready));

    if (ready.snapshot !== undefined) await log.saveSnapshot(ready.snapshot);
    const saved = this.save(ready);
    // The database must not get ahead of log entries that no other member has.
    if (this.isBootstrapping) await saved;
    this.isBootstrapping = false;
    const applying = this.deps.applyEntries(ready.committedEntries);
    applying?.catch(() => undefined); // it can fail during the write, and is reported after it
    if (saved !== undefined) {
      await saved;
      this.deps.syncs.syncFinished();
    }
    if (ready.snapshot !== undefined) {
      log.applySnapshot(ready.snapshot);
      this.installer.enqueue(ready.snapshot);
    }
    log.append(ready.entries);
    if (!sentAsLeader) transport?.send(this.outgoing(ready));

    node.advance(ready, applying !== undefined);
    if (applying !== undefined) this.applying = this.applied(applying);
    this.deps.onAdvanced();
  }

  /** Waits for a slow apply. Messages, heartbeats and log writes continue meanwhile. */
  private async applied(applying: Promise<void>): Promise<void> {
    try {
      await applying;
    } catch (error) {
      this.deps.onFatal(error);
      return;
    }
    this.applying = undefined;
    this.deps.node.applied();
    this.deps.onAdvanced();
    this.resumeSoon();
  }

  /**
   * Returns undefined if there is nothing to wait for. The WAL preserves order, so an unsynced
   * write need not be awaited.
   */
  private save(ready: Ready): Promise<void> | undefined {
    if (ready.hardState === undefined && ready.entries.length === 0) return undefined;
    // A snapshot record is valid only if the commit index covers it, so the commit index must be
    // synced too.
    const mustSync = ready.mustSync || ready.snapshot !== undefined;
    const mayBlock = this.mayBlock(ready);
    // The sync may block the thread, so send the entries to the followers first.
    if (mayBlock) this.deps.transport()?.flush();
    if (mustSync) this.deps.syncs.syncStarted(ready.entries.at(-1)?.index ?? 0);
    const saved = this.deps.log.save(ready.hardState, ready.entries, mustSync, mayBlock);
    if (mustSync) return saved;
    saved.catch((error: unknown) => this.deps.onFatal(error));
    return undefined;
  }

  /** Blocking is allowed for a single entry when no other client needs serving meanwhile. */
  private mayBlock({ entries, committedEntries }: Ready): boolean {
    if (entries.length !== 1) return false;
    return committedEntries.length === 0
      ? !this.deps.hasConcurrentWriters()
      : !this.deps.isAwaited();
  }

  /**
   * Selects the messages to send. Snapshots are sent separately, and only the last successful
   * append response is needed. It goes first: a leader that gets a heartbeat response without it
   * sends another append.
   */
  private outgoing(ready: Ready): Message[] {
    const { messages } = ready;
    const kept: Message[] = [];
    let appendResponse: Message | undefined;
    let heartbeats = 0;
    for (let i = messages.length - 1; i >= 0; i--) {
      const message = messages[i];
      assert(message !== undefined, 'index in range');
      if (message.type === MessageType.MsgSnap) {
        this.deps.sendSnapshot(message);
        continue;
      }
      if (message.type === MessageType.MsgAppResp && !message.reject) {
        if (appendResponse === undefined && this.appendResponses.shouldSend(message, ready))
          appendResponse = message;
        continue;
      }
      if (message.type === MessageType.MsgHeartbeat) heartbeats++;
      kept.push(message);
    }
    if (appendResponse !== undefined) kept.push(appendResponse);
    if (heartbeats > 0) this.deps.onHeartbeats(heartbeats);
    return kept.reverse();
  }
}

/**
 * Suppresses the response to an append that only advances the commit index, because it would repeat
 * the previous response. This saves one message per follower for each write. If the leader does
 * need a response to learn this member's position, it probes again after the next heartbeat. That
 * probe does not advance the commit index, so it gets a response.
 */
class AppendResponseFilter {
  private to: MemberId = NO_MEMBER;
  private term = 0;
  private index = 0;

  shouldSend({ to, term, index }: Message, { entries, committedEntries }: Ready): boolean {
    const onlyCommits = entries.length === 0 && committedEntries.length > 0;
    if (onlyCommits && to === this.to && term === this.term && index === this.index) return false;
    this.to = to;
    this.term = term;
    this.index = index;
    return true;
  }
}
