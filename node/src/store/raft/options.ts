// A replica's options, and the callbacks that the server provides.
import type { Logger, MemberId, Random } from '../../foundation/base/index.ts';
import type { ConfState, Entry, HardState, Message } from '../../foundation/wire/gen/raft.ts';
import type { EntryId } from './entry-id.ts';
import type { Log } from './log.ts';

export type Members = Pick<ConfState, 'voters' | 'learners'>;

/** The simulation lowers these, so that its small loads reach them. */
export interface Limits {
  readonly appendBytes: number;
  /** Each append in flight takes a slot, or one for every 64 KiB. */
  readonly windowSlots: number;
  /** A write is encoded without yielding, so the backlog after a stall is written in parts. */
  readonly writeBytes: number;
  /** Applying more at once would delay heartbeats. */
  readonly applyBytes: number;
  /** No entries are accepted while more than this is unsynced or, on a leader, unapplied. */
  readonly backlogBytes: number;
}

export const DEFAULT_LIMITS: Limits = {
  appendBytes: 1024 * 1024,
  windowSlots: 512,
  writeBytes: 4 * 1024 * 1024,
  applyBytes: 256 * 1024,
  backlogBytes: 64 * 1024 * 1024,
};

/** What the transport knows about the link to a peer. It only postpones timeouts. */
export interface LinkState {
  /** A large message from the peer is arriving, and others may be queued after it. */
  readonly isArriving: boolean;
  /** How much longer than usual a message may take. */
  readonly delayTicks: number;
}

/** None of these may call back into the replica. */
export interface ReplicaHost {
  /** Reads that began before `Replica.read(context)` are linearizable once `index` is applied. */
  onReadIndex(context: Uint8Array, index: number): void;
  /**
   * Queues another member's entries for `Replica.propose`. If the message has a term, they may be
   * proposed only while this member leads that term.
   */
  onProposal(message: Message): void;
  /**
   * Committed entries that have left memory, starting at `index`, or undefined if `to` needs a
   * snapshot. After 'reading', the server flushes the replica when they have been read.
   */
  readLogFiles(to: MemberId, index: number): readonly Entry[] | 'reading' | undefined;
  hasWatchers(): boolean;
  linkTo?(id: MemberId): LinkState | undefined;
}

export interface DiskCheckOptions {
  /** The members that are known from any source, which may be newer than the disk. */
  readonly peers: readonly MemberId[];
  /** How long to wait for an unreachable peer. Undefined waits indefinitely. */
  readonly timeoutTicks: number | undefined;
  /** The evidence of lost state that the disk records. There is then no timeout. */
  readonly loss?: string | undefined;
}

/** The cluster's members when this one joined it with an empty disk. */
export interface JoinedList extends Members {
  /** Knows the removals that this member has applied. */
  readonly applied: { isRemoved(id: MemberId): boolean };
}

export interface ReplicaOptions {
  readonly id: MemberId;
  /** As it was read from disk. The replica treats every entry in it as durable. */
  readonly log: Log;
  /** As it was read from disk. A vote that is missing here could be granted twice. */
  readonly hardState: Pick<HardState, 'term' | 'vote'>;
  /** As of the last entry in the database. */
  readonly members: Members;
  /** The last entry in the database. After a crash, the log may lack it. */
  readonly stored: EntryId;
  /** Undefined if the operator has declared this disk to be the newest. */
  readonly diskCheck: DiskCheckOptions | undefined;
  /** Set until the member has caught up after joining. */
  readonly joined?: JoinedList | undefined;
  /** The election timeout. A tick is one heartbeat interval. */
  readonly electionTicks: number;
  readonly preVote: boolean;
  readonly limits?: Partial<Limits> | undefined;
  readonly random: Pick<Random, 'uint32'>;
  readonly logger: Logger;
  readonly host: ReplicaHost;
}
