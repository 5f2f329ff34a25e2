// Raft snapshots: taking them, sending them to lagging members, and installing those received from
// the leader.
import {
  formatId,
  present,
  type Logger,
  type MemberId,
  type World,
} from '../../../foundation/base/index.ts';
import { threshold } from '../../../foundation/platform/thresholds.ts';
import { v2StoreIn, positionIn } from '../../apply/index.ts';
import type { OutgoingSnapshot } from '../../peer/index.ts';
import type { Log } from '../../raft/index.ts';
import type { Backend, BackendSnapshot, SnapshotFiles, Wal } from '../../storage/index.ts';
import { Message, Snapshot, type ConfState } from '../../../foundation/wire/gen/raft.ts';
import type { Snapshot as SnapshotRecord } from '../../../foundation/wire/gen/record.ts';
import type { DataPaths, ServerConfig } from '../../server-flags/index.ts';
import type { CatchUp } from './catch-up.ts';
import { SnapshotBackoff } from './snapshot-backoff.ts';
import { SnapshotReceiver } from './snapshot-receiver.ts';
import type { StateMachine } from './state-machine.ts';

/**
 * Compacting the in-memory log copies the retained entries, so it waits until the log exceeds the
 * catch-up entries by this count (etcd: memorySnapshotCount) or by this ratio, whichever is larger.
 */
const COMPACTION_SLACK = 100;
const COMPACTION_SLACK_RATIO = 1 / 10;
/** Above this size the in-memory log is cut in half. */
const MAX_LOG_BYTES = threshold(64 * 1024 * 1024);
/** The limit for a single member, whose entries no peer needs. */
const MAX_LOG_BYTES_SINGLE_MEMBER = threshold(8 * 1024 * 1024);
/**
 * Entries stay in memory until they are applied, which takes long during the installation of a
 * snapshot and the catch-up after it. Appends are dropped above this size.
 */
const maxUnappliedLogBytes = (memoryBytes = Infinity): number =>
  Math.min(8 * MAX_LOG_BYTES, Math.max(1.25 * MAX_LOG_BYTES, memoryBytes / 8));
/**
 * A start reads the log after the last snapshot into memory, so large entries trigger a snapshot
 * before `--snapshot-count` does.
 */
const SNAPSHOT_BYTES = threshold(128 * 1024 * 1024);
/** Chunks are large because each one waits twice for a busy leader's event loop. */
const CHUNK_BYTES = 1024 * 1024;

interface SnapshotState extends Pick<
  StateMachine,
  'appliedIndex' | 'appliedTerm' | 'appliedBytes' | 'backend' | 'membership' | 'restore'
> {
  readonly storageVersion: Pick<StateMachine['storageVersion'], 'wantsSnapshot' | 'snapshotSaved'>;
  readonly store: Pick<StateMachine['store'], 'stopCompaction'>;
}

export interface SnapshotsDeps {
  readonly config: ServerConfig;
  readonly paths: DataPaths;
  readonly world: World;
  readonly logger: Logger;
  readonly localId: MemberId;
  readonly log: Log;
  readonly wal: Wal;
  readonly whenDurable: (index: number) => Promise<void>;
  /** Writes a snapshot record to the WAL. */
  readonly saveRecord: (record: SnapshotRecord) => Promise<void>;
  readonly files: SnapshotFiles;
  readonly state: SnapshotState;
  readonly catchUp: Pick<CatchUp, 'whileSending'>;
  readonly confState: () => ConfState;
  readonly databaseCopy: () => Promise<BackendSnapshot>;
  readonly openBackend: () => Promise<Backend>;
  /**
   * Resolves with whether the snapshot was delivered. The transport has already reported the result
   * to raft.
   */
  readonly send: (snapshot: OutgoingSnapshot) => Promise<boolean>;
  readonly reportFailure: (to: MemberId) => void;
  readonly onFatal: (error: unknown) => void;
}

export class Snapshots {
  /** Whether a snapshot from the leader is being installed. */
  isInstalling = false;
  readonly receiver: SnapshotReceiver;
  private readonly deps: SnapshotsDeps;
  private readonly backoff: SnapshotBackoff;
  private savedIndex: number;
  private savedBytes = 0;
  private saving = false;
  private isSuspended = false;
  /**
   * Set after saving a snapshot, so that the next compaction keeps only the catch-up entries (etcd:
   * snapshotIfNeededAndCompactRaftLog).
   */
  private hasSaved = false;
  private running: Promise<void> = Promise.resolve();

  constructor(deps: SnapshotsDeps, savedIndex: number) {
    this.deps = deps;
    this.receiver = new SnapshotReceiver(deps);
    this.backoff = new SnapshotBackoff(deps.world.clock);
    this.savedIndex = savedIndex;
  }

  /**
   * Call after applying entries. Compacts the in-memory log, and saves a snapshot if one is due.
   */
  afterApply(): void {
    const { config, state } = this.deps;
    this.compactMemory(this.hasSaved ? 1 : this.compactionSlack);
    this.hasSaved = false;
    const isDue =
      state.appliedIndex - this.savedIndex > config.snapshotCount ||
      state.appliedBytes - this.savedBytes > SNAPSHOT_BYTES;
    if (this.saving || this.isSuspended || !(isDue || state.storageVersion.wantsSnapshot)) return;
    this.saving = true;
    this.running = this.save().catch((error: unknown) => this.deps.onFatal(error));
  }

  /** Saves no snapshot until `resume`. Resolves with the index from which the log is then kept. */
  async suspend(): Promise<number> {
    this.isSuspended = true;
    await this.idle();
    return this.savedIndex;
  }

  resume(): void {
    this.isSuspended = false;
  }

  /** Whether the in-memory log may grow. */
  get canAppend(): boolean {
    const { log, state, world } = this.deps;
    if (log.bytes() <= maxUnappliedLogBytes(world.memory?.totalBytes)) return true;
    // Uncommitted entries can be committed only by a further append.
    return !this.isInstalling && state.appliedIndex >= log.committed;
  }

  /**
   * Resolves once no snapshot is being saved. The backend and the WAL must stay open until then.
   */
  async idle(): Promise<void> {
    await this.running;
  }

  /** @param slack the number of surplus entries below which compaction is skipped */
  private compactMemory(slack: number): void {
    const { log, state, config } = this.deps;
    let keepFrom = state.appliedIndex - config.snapshotCatchupEntries;
    const { voters, learners } = this.deps.confState();
    const maxBytes =
      voters.length + learners.length > 1 ? MAX_LOG_BYTES : MAX_LOG_BYTES_SINGLE_MEMBER;
    if (log.bytes() > maxBytes) keepFrom = log.indexBefore(maxBytes / 2);
    else if (keepFrom - log.firstIndex < slack) return;
    log.release(keepFrom);
  }

  private get compactionSlack(): number {
    const { snapshotCatchupEntries } = this.deps.config;
    return Math.max(COMPACTION_SLACK, snapshotCatchupEntries * COMPACTION_SLACK_RATIO);
  }

  /**
   * The backend itself is the snapshot. After it commits, a WAL record marks the index from which
   * the log is needed.
   */
  private async save(): Promise<void> {
    const { state, wal, files, logger, config, localId } = this.deps;
    const { appliedIndex: index, appliedTerm: term } = state;
    this.savedBytes = state.appliedBytes;
    const confState = this.deps.confState();
    const data = state.membership.toV2Store();
    const isForced = state.storageVersion.wantsSnapshot;
    logger.info('taking a Raft snapshot', {
      'local-member-id': formatId(localId),
      'local-member-applied-index': index,
      'local-member-snapshot-index': this.savedIndex,
      'local-member-snapshot-count': config.snapshotCount,
      'snapshot-forced': isForced,
    });
    await state.backend.commitNow();
    const snapshot = Snapshot.create({ data, metadata: { confState, index, term } });
    await this.deps.whenDurable(index);
    await files.save(snapshot);
    await this.deps.saveRecord({ index, term, confState });
    this.savedIndex = index;
    this.saving = false;
    logger.info('saved snapshot to disk', { 'snapshot-index': index });
    if (isForced) state.storageVersion.snapshotSaved();
    this.hasSaved = true;
    await wal.releaseTo(index);
    await files.releaseDatabases(index);
  }

  /** Sends this member's database for raft's MsgSnap. */
  send(message: Message): void {
    const { to, snapshot } = message;
    // Raft must not be called while it hands over its messages.
    if (!this.backoff.allows(to))
      return void Promise.resolve().then(() => this.deps.reportFailure(to));
    const arrived = this.tryTransfer(message);
    void arrived.then((isSent) => this.backoff.record(to, isSent));
    void this.deps.catchUp.whileSending(to, snapshot?.metadata?.index ?? 0, arrived);
  }

  private async tryTransfer(message: Message): Promise<boolean> {
    try {
      return await this.transfer(message);
    } catch (error) {
      this.deps.logger.warn('failed to send a snapshot', {
        to: formatId(message.to),
        error: String(error),
      });
      this.deps.reportFailure(message.to);
      return false;
    }
  }

  private async transfer(message: Message): Promise<boolean> {
    const { logger } = this.deps;
    const snapshot = await this.deps.databaseCopy();
    // Use the position of the copy, because more entries may have been applied since.
    const { index, term, confState } = positionIn((key) => snapshot.get('meta', key));
    const metadata = { confState: confState ?? this.deps.confState(), index, term };
    const data = v2StoreIn(snapshot);
    const merged = Message.create({ ...message, snapshot: Snapshot.create({ data, metadata }) });
    logger.info('copied the database for a follower', {
      from: formatId(message.from),
      to: formatId(message.to),
      bytes: snapshot.sizeBytes,
    });
    try {
      const { sizeBytes } = snapshot;
      return await this.deps.send({
        message: merged,
        database: snapshot.read(CHUNK_BYTES),
        sizeBytes,
      });
    } finally {
      // Close even if it was never read: an open copy stops the database from reusing pages.
      snapshot.close();
    }
  }

  /** Saves the database of the leader's snapshot. */
  receive(index: number, database: AsyncIterable<Uint8Array>): Promise<number> {
    return this.receiver.receive(index, database);
  }

  /** Installs a snapshot whose database the transport has saved and whose record is in the WAL. */
  async install(snapshot: Snapshot): Promise<void> {
    const { state, files, paths, world, logger } = this.deps;
    const { index, term } = present(snapshot.metadata, 'a snapshot has metadata');
    const fields = {
      'current-snapshot-index': this.savedIndex,
      'current-applied-index': state.appliedIndex,
      'incoming-leader-snapshot-index': index,
      'incoming-leader-snapshot-term': term,
    };
    logger.info('installing a snapshot from the leader', fields);
    this.isInstalling = true;
    await this.idle();
    // etcd 3.6 and earlier need this file to start on this data directory.
    await files.save(snapshot);
    // The old database serves reads until the new one is open, but must not be written to.
    const old = state.backend;
    await state.store.stopCompaction();
    await old.retire();
    await world.disk.rename(files.databasePath(index), paths.database);
    await world.disk.syncDirectory(paths.snapDir);
    const backend = await this.deps.openBackend();
    await state.restore(backend, index, term, snapshot.data);
    await backend.confirmed;
    await old.close();
    this.savedBytes = state.appliedBytes;
    this.savedIndex = index;
    await this.deps.wal.releaseTo(index);
    await files.releaseDatabases(index);
    this.isInstalling = false;
    logger.info('applied snapshot', fields);
  }
}
