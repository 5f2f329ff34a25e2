// Groups the members by their HashKV result for one range of revisions.
import { NO_MEMBER, formatId, messageOf, type MemberId } from '../../foundation/base/index.ts';
import type { KeyValueHash } from '../storage/index.ts';
import type { HashedMember, PeerHash, HashQueries } from './deps.ts';

export class HashPoll {
  /** Every peer's response, even if it covers other records than this member's hash. */
  readonly responses = new Map<MemberId, PeerHash>();
  /** The members with a comparable hash, including this one. */
  private readonly ballots = new Map<MemberId, number>();
  private readonly own: number;
  private readonly size: number;

  private constructor({ localId, membership }: HashedMember, own: number) {
    this.ballots.set(localId, (this.own = own));
    this.size = membership.list().length;
  }

  /** @param own this member's hash, and the revision up to which it was computed */
  static async take(
    member: HashedMember,
    calls: HashQueries,
    own: KeyValueHash,
  ): Promise<HashPoll> {
    const { membership, localId, logger } = member;
    const poll = new HashPoll(member, own.hash);
    // For the revision of a compaction, a peer would return the hash from before that compaction.
    const revision = own.revision === own.compactRevision ? 0 : own.revision;
    const peers = membership.list().filter(({ id }) => id !== localId);
    const results = await Promise.allSettled(
      peers.map((peer) => calls.hashKv(peer, membership.clusterId, revision)),
    );
    for (const [at, result] of results.entries()) {
      const { id } = peers[at]!;
      if (result.status === 'rejected') {
        const fields = { 'remote-peer-id': formatId(id), error: messageOf(result.reason) };
        logger.warn('a peer did not provide its hash', { ...fields, revision: own.revision });
        continue;
      }
      const theirs = result.value;
      poll.responses.set(id, theirs);
      const hashedTo = revision || theirs.revision;
      if (hashedTo !== own.revision || theirs.compactRevision !== own.compactRevision) continue;
      if (theirs.hash === own.hash || own.isAmbiguous !== true) poll.ballots.set(id, theirs.hash);
    }
    return poll;
  }

  /** Compares the current revision or, if that is inconclusive, the previous one. */
  static async ofLatest(member: HashedMember, calls: HashQueries, own: KeyValueHash) {
    const poll = await HashPoll.take(member, calls, own);
    const isUndecided = own.isAmbiguous === true && !poll.isComplete;
    // The current revision deleted the last keys, so they exist in the previous one.
    if (!isUndecided || own.revision - 1 <= member.store.compactRevision) return poll;
    return HashPoll.take(member, calls, await member.store.hashKv(own.revision - 1));
  }

  get isComplete(): boolean {
    return this.ballots.size === this.size;
  }

  /** The members whose hash is not `hash`. */
  dissenters(hash = this.own): MemberId[] {
    return [...this.ballots.keys()].filter((id) => this.ballots.get(id) !== hash);
  }

  /**
   * The members that a majority contradicts. `NO_MEMBER` stands for a dispute without a majority.
   */
  outvoted(): MemberId[] {
    if (this.dissenters().length === 0) return [];
    const minorities = [...this.ballots.values()].map((hash) => this.dissenters(hash));
    return (
      minorities.find(({ length }) => this.ballots.size - length > this.size / 2) ?? [NO_MEMBER]
    );
  }

  toString(): string {
    return [...this.ballots].map(([id, hash]) => `${formatId(id)}=${hash}`).join(' ');
  }
}
