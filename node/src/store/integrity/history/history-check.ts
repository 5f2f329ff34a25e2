// Drops raft messages whose sender's history contradicts this member's committed entries, and stops
// the member if such a sender leads the cluster. docs/design/raft.md explains when that can happen.
import { formatId, messageOf, type MemberId } from '../../../foundation/base/index.ts';
import type { ClusterMember } from '../../apply/index.ts';
import { FIRST_ELECTED_TERM, type Replica } from '../../raft/index.ts';
import { MessageType, type Entry, type Message } from '../../../foundation/wire/gen/raft.ts';
import type { HistoryDeps } from '../deps.ts';
import { DivergedError, markDiverged } from './diverged.ts';
import { conflictText, firstConflict, landmarkOf, type Landmark } from './landmarks.ts';
import { LostEntries } from './lost-entries.ts';
import { earlierRunConflict, isOrigin, isRestored, originOf } from './origin.ts';
import { keysConflict } from './snapshot-keys.ts';

// Durations, in election timeouts.
/**
 * Peers are trusted for this long after contact: starting another history takes at least as long.
 */
const TRUSTED = 2;
/** A peer that leads for this long has a quorum, because a leader without one steps down sooner. */
const ESTABLISHED = 3;
/** An ignored peer is compared again after this long, because its data may have been replaced. */
const IGNORED = 5;

const FETCH_ATTEMPTS = 2;
const MAX_HELD_MESSAGES = 32;

interface Opponent {
  readonly reason: string;
  readonly term: number;
  readonly sinceMs: number;
}

export class HistoryCheck {
  readonly lostEntries: LostEntries;
  private readonly deps: HistoryDeps;
  private readonly replica: Replica;
  private readonly receive: (messages: readonly Message[]) => void;
  /** When this member last heard from its leader or, as the leader, from a follower. */
  private contactMs = -Infinity;
  private readonly comparedMs = new Map<MemberId, number>();
  /** The messages that wait for a comparison with their sender. */
  private readonly held = new Map<MemberId, Message[]>();
  private readonly opponents = new Map<MemberId, Opponent>();
  private comparedSnapshot: Message | undefined;
  private isStopped = false;

  /** @param receive takes the messages that were held back */
  constructor(
    deps: HistoryDeps,
    replica: Replica,
    receive: (messages: readonly Message[]) => void,
  ) {
    this.deps = deps;
    this.replica = replica;
    this.receive = receive;
    this.lostEntries = new LostEntries(deps, replica, (reason) => this.stopFor(reason));
  }

  start(): void {
    const { landmarks, state } = this.deps;
    if (this.isAtOrigin && this.replica.log.committed > 0) landmarks.list = [originOf(state)];
    landmarks.save();
    this.lostEntries.start();
  }

  stop(): Promise<void> {
    this.isStopped = true;
    this.lostEntries.stop();
    return this.deps.landmarks.idle();
  }

  /** Everything that this member knows to be committed. */
  landmarks(): Landmark[] {
    const { landmarks, boot } = this.deps;
    return [...landmarks.list, boot.stored, this.replica.gate.committedId];
  }

  /** Why the messages of a peer are ignored at the moment, if any are. */
  get conflict(): string | undefined {
    const recent = [...this.opponents.values()].find((one) => !this.isOver(one.sinceMs, IGNORED));
    return recent?.reason;
  }

  /**
   * Why the peer's log says nothing about this member's: this one was restored from a snapshot, and
   * the peer continues the cluster from before, under the same IDs.
   * @throws Error if the peer is unreachable
   */
  async restoreConflictWith(peer: ClusterMember): Promise<string | undefined> {
    const { landmarks, calls, boot } = this.deps;
    if (!isRestored(landmarks.list)) return undefined;
    const theirs = await calls.landmarks(peer, boot.clusterId);
    if (this.isJustRestored && !theirs?.some(isOrigin))
      return earlierRunConflict(this.deps, [peer]);
    if (theirs === undefined)
      return this.memberOf(peer.id) ? undefined : 'it is not a member of the restored cluster';
    const conflict = firstConflict(this.landmarks(), theirs);
    return conflict && conflictText(conflict);
  }

  /** Whether the message may be passed to raft now. */
  admits(message: Message): boolean {
    const { from, term, type } = message;
    if (this.isStopped) return false;
    if (term === 0) return true;
    if (this.opponents.size > 0 && this.isOpposed(message)) return false;
    const nowMs = this.nowMs;
    const trustedFromMs = nowMs - TRUSTED * this.deps.config.electionTimeoutMs;
    const isTrusted =
      this.contactMs >= trustedFromMs ||
      (this.comparedMs.get(from) ?? -Infinity) >= trustedFromMs ||
      (this.isAtOrigin && this.replica.log.committed === 0);
    if (!isTrusted || this.awaitsSnapshot(message)) return this.hold(message);
    const { leader, isLeader, status, gate } = this.replica;
    const conflict = term < status.term ? undefined : gate.conflictIn(message);
    if (conflict !== undefined) return this.oppose(message, conflictText(conflict));
    if (from === leader || (isLeader && !isVoteRequest(type))) this.contactMs = nowMs;
    // A snapshot that is older than the database would remove committed entries from it. The leader
    // sends a newer one.
    return type !== MessageType.MsgSnap || snapshotIndexOf(message) >= this.deps.boot.stored.index;
  }

  /** Call before applying. Returns a promise that rejects if the entries must not be applied. */
  beforeApply(entries: readonly Entry[]): Promise<never> | undefined {
    const { landmarks, boot } = this.deps;
    if (entries.length > 0 && entries[0]!.index <= boot.stored.index) {
      const replayed = entries.filter(({ index }) => index <= boot.stored.index);
      const conflict = firstConflict([...landmarks.list, boot.stored], replayed.map(landmarkOf));
      if (conflict !== undefined)
        return this.diverge(`the log contradicts the database: ${conflictText(conflict)}`);
    }
    landmarks.add(entries);
    landmarks.save();
    return undefined;
  }

  private get isAtOrigin(): boolean {
    return this.deps.state.consistentIndex.term < FIRST_ELECTED_TERM;
  }

  /** A leader's entry in the log shows that the member has compared its origin before. */
  private get isJustRestored(): boolean {
    const isUnled = this.replica.log.last.term < FIRST_ELECTED_TERM;
    return this.deps.boot.snapshotIndex > 0 && this.isAtOrigin && isUnled;
  }

  /**
   * Whether the message must wait until a snapshot has been compared. Heartbeats do not wait,
   * because comparing a large database can take many seconds.
   */
  private awaitsSnapshot(message: Message): boolean {
    if (message.type === MessageType.MsgSnap) return message !== this.comparedSnapshot;
    return message.type === MessageType.MsgApp && this.held.size > 0 && this.held.has(message.from);
  }

  private hold(message: Message): false {
    const waiting = this.held.get(message.from);
    if (waiting === undefined) {
      this.held.set(message.from, [message]);
      this.compare(message).catch(this.deps.onFatal);
    } else if (waiting.length < MAX_HELD_MESSAGES) waiting.push(message);
    return false;
  }

  private async compare(message: Message): Promise<void> {
    const difference = await this.differenceFrom(message);
    const waiting = this.held.get(message.from) ?? [];
    this.held.delete(message.from);
    if (difference === null) return;
    if (difference !== undefined) {
      this.oppose(message, difference);
      return this.discardSnapshot(message);
    }
    this.comparedMs.set(message.from, this.nowMs);
    this.comparedSnapshot = message;
    if (!this.isStopped) this.receive(waiting);
    this.comparedSnapshot = undefined;
  }

  /**
   * Deletes the received database. Otherwise the next start could mistake it for the database of
   * this member's own snapshot at that index.
   */
  private async discardSnapshot(message: Message): Promise<void> {
    if (message.type !== MessageType.MsgSnap) return;
    const { world, boot } = this.deps;
    const path = boot.files.databasePath(snapshotIndexOf(message));
    if (!(await world.disk.exists(path))) return;
    await world.disk.remove(path);
    await world.disk.syncDirectory(boot.paths.snapDir);
  }

  /** Null if the messages must be dropped, because a necessary query failed. */
  private async differenceFrom(message: Message): Promise<string | undefined | null> {
    const { boot, landmarks } = this.deps;
    const peer = this.memberOf(message.from);
    const theirs = peer && (await this.fetchLandmarks(peer));
    const isSnapshot = message.type === MessageType.MsgSnap;
    if (this.isJustRestored && !theirs?.some(isOrigin)) {
      // The sender may have joined since, and then its URL is unknown.
      const peers = peer ? [peer] : boot.members.filter(({ id }) => id !== boot.localId);
      return earlierRunConflict(this.deps, peers).catch(() => null);
    }
    if (theirs !== undefined) {
      const logged = theirs
        .flatMap((one) => this.replica.gate.entryWithId(one) ?? [])
        .map(landmarkOf);
      const conflict = firstConflict([...this.landmarks(), ...logged], theirs);
      if (conflict !== undefined) return conflictText(conflict);
      if (isSnapshot) landmarks.adopt(theirs, snapshotIndexOf(message));
    } else if (!isSnapshot) {
      this.replica.gate.recheckContent();
    } else if (snapshotIndexOf(message) > this.replica.gate.committedId.index) {
      return keysConflict(this.deps, snapshotIndexOf(message));
    }
    return undefined;
  }

  /** Undefined if the peer has none or is unreachable. */
  private async fetchLandmarks(peer: ClusterMember): Promise<Landmark[] | undefined> {
    const { calls, boot, logger } = this.deps;
    for (let attempt = 0; attempt < FETCH_ATTEMPTS && !this.isStopped; attempt++) {
      try {
        return await calls.landmarks(peer, boot.clusterId);
      } catch (error) {
        const fields = { 'remote-peer-id': formatId(peer.id), error: messageOf(error) };
        logger.debug("failed to fetch a peer's history", fields);
      }
    }
    return undefined;
  }

  private oppose({ from, term }: Message, difference: string): false {
    const name = this.memberOf(from)?.name || formatId(from);
    const reason = `member ${name} has another history (${difference})`;
    this.opponents.set(from, { reason, term, sinceMs: this.nowMs });
    this.comparedMs.delete(from);
    this.contactMs = -Infinity;
    this.deps.logger.warn("ignoring a peer whose history contradicts this member's", { reason });
    return false;
  }

  private isOpposed({ from, term, type }: Message): boolean {
    const opponent = this.opponents.get(from);
    if (opponent === undefined) return false;
    if (term > opponent.term || this.isOver(opponent.sinceMs, IGNORED)) {
      this.opponents.delete(from);
      this.contactMs = -Infinity;
      return false;
    }
    const isLeading = type === MessageType.MsgHeartbeat && term === opponent.term;
    if (isLeading && this.isOver(opponent.sinceMs, ESTABLISHED))
      this.stopFor(`${opponent.reason}, and is the leader in term ${term}`);
    return true;
  }

  private stopFor(reason: string): void {
    if (!this.isStopped) this.diverge(reason).catch(this.deps.onFatal);
  }

  /** @throws DivergedError */
  private async diverge(reason: string): Promise<never> {
    const { world, boot, logger } = this.deps;
    await this.stop();
    await markDiverged(world.disk, boot.paths, reason).catch((error: unknown) => {
      logger.warn('failed to mark the member as diverged', { error: messageOf(error) });
    });
    throw new DivergedError(boot.paths, reason);
  }

  private memberOf(id: MemberId): ClusterMember | undefined {
    const { state, boot } = this.deps;
    return state.membership.get(id) ?? boot.members.find((one) => one.id === id);
  }

  private get nowMs(): number {
    return this.deps.world.clock.monotonicMs();
  }

  private isOver(sinceMs: number, electionTimeouts: number): boolean {
    return this.nowMs - sinceMs >= electionTimeouts * this.deps.config.electionTimeoutMs;
  }
}

const isVoteRequest = (type: number): boolean =>
  type === MessageType.MsgVote || type === MessageType.MsgPreVote;

const snapshotIndexOf = ({ snapshot }: Message): number => snapshot?.metadata?.index ?? 0;
