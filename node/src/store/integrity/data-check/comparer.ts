// Compares one part of this member's database with the same part on the voting members.
import { formatId, pause, utf8FromText, type MemberId } from '../../../foundation/base/index.ts';
import type { ClusterMember } from '../../apply/index.ts';
import type { CheckedMember, PeerQueries } from '../deps.ts';
import { PEER_ROUTES } from '../../../foundation/wire/peer-routes.ts';
import type { Hasher, PartHash } from './hasher.ts';
import { fieldsIn, isInteger, type HashRequest, type Part } from './parts.ts';
import { voteOn, type Vote } from './vote.ts';

/** A background request waits for the peer's CPU budget. */
const BACKGROUND_TIMEOUT_MS = 120_000;
const URGENT_TIMEOUT_MS = 10_000;
const APPLY_TIMEOUT_MS = 2_000;
const APPLY_POLL_MS = 20;
/** The HTTP status with which a peer reports that it has compacted the part in the meantime. */
export const STATUS_CHANGED = 409;

export interface Comparison {
  /**
   * `changed`: the part was modified meanwhile or is not comparable, so the hashes prove nothing.
   */
  readonly verdict: Vote | 'changed';
  readonly part: Part;
  /** The hash of each member that responded, for the operator. */
  readonly hashes: string;
}

export interface ComparerDeps {
  readonly member: CheckedMember;
  readonly calls: PeerQueries;
  readonly hasher: Hasher;
}

interface Responses {
  readonly hashes: Map<MemberId, number>;
  /** The highest applied index at which a member read the part. */
  index: number;
  isChanged: boolean;
}

/** Resolves with whether the member's data reached the index in time. */
export async function reaches({ state, world }: CheckedMember, index: number): Promise<boolean> {
  for (let waitedMs = 0; state.consistentIndex.index < index; waitedMs += APPLY_POLL_MS) {
    if (waitedMs >= APPLY_TIMEOUT_MS) return false;
    await pause(world.clock, APPLY_POLL_MS);
  }
  return true;
}

export class Comparer {
  private readonly deps: ComparerDeps;
  private readonly isUrgent: boolean;
  /** One request per peer at a time, so that requests do not pile up on a slow one. */
  private readonly pending = new Map<MemberId, Promise<void>>();

  constructor(deps: ComparerDeps, isUrgent: boolean) {
    this.deps = deps;
    this.isUrgent = isUrgent;
  }

  /**
   * @param alertsPeers whether a peer with another hash should check itself
   * @throws EtcdError Stopped, or the error from a damaged database
   */
  async compare(wanted: Part, alertsPeers: boolean): Promise<Comparison> {
    const { member, hasher } = this.deps;
    const { isUrgent } = this;
    const own = await hasher.hash(wanted, isUrgent);
    if (own === undefined) return { verdict: 'changed', part: wanted, hashes: '' };
    const { part, index, compactRevision, salts } = own;
    const hash = alertsPeers ? own.hash : undefined;
    const voters = member.membership.voters();
    const found = await this.poll(own, voters, {
      part,
      index,
      compactRevision,
      hash,
      salts,
      isUrgent,
    });
    const hashes = [...found.hashes]
      .map(([id, one]) => `${member.membership.get(id)?.name || formatId(id)}=${one}`)
      .join(' ');
    const vote = voteOn(own.hash, [...found.hashes.values()], voters.length);
    if (vote === 'agrees') return { verdict: vote, part, hashes };
    if (vote !== 'outvoted' && found.isChanged) return { verdict: 'changed', part, hashes };
    if (vote === 'unknown' || part.name === 'keys') return { verdict: vote, part, hashes };
    // Peers read at later indexes. A difference counts only if no entry in between touched the
    // part.
    const isComparable = (await reaches(member, found.index)) && own.isCurrent();
    return { verdict: isComparable ? vote : 'changed', part, hashes };
  }

  /** Resolves once a majority has one hash, or all voters have responded or failed. */
  private poll(
    own: PartHash,
    voters: readonly ClusterMember[],
    request: HashRequest,
  ): Promise<Responses> {
    const { localId } = this.deps.member;
    const peers = voters.filter(({ id }) => id !== localId);
    const found: Responses = { hashes: new Map(), index: own.index, isChanged: false };
    if (peers.length < voters.length) found.hashes.set(localId, own.hash);
    const isDecided = (): boolean =>
      ['agrees', 'outvoted'].includes(voteOn(own.hash, [...found.hashes.values()], voters.length));
    return new Promise((resolve) => {
      const asked = peers.map((peer) => {
        const next = (this.pending.get(peer.id) ?? Promise.resolve()).then(async () => {
          if (!isDecided()) await this.ask(peer, request, found);
          if (isDecided()) resolve(found);
        });
        this.pending.set(peer.id, next);
        return next;
      });
      void Promise.all(asked).then(() => resolve(found));
    });
  }

  /** A peer that is down, lagging, damaged, or does not support the check has no vote. */
  private async ask(peer: ClusterMember, request: HashRequest, found: Responses): Promise<void> {
    const { member, calls } = this.deps;
    const response = await calls
      .call(PEER_ROUTES.hashPart, peer.peerUrls, {
        clusterId: member.membership.clusterId,
        body: utf8FromText(JSON.stringify(request)),
        timeoutMs: this.isUrgent ? URGENT_TIMEOUT_MS : BACKGROUND_TIMEOUT_MS,
      })
      .catch(() => undefined);
    if (response?.status === STATUS_CHANGED) found.isChanged = true;
    if (response?.status !== 200) return;
    const { memberId, hash, index } = fieldsIn(response.body);
    // The URL may now belong to another member, whose vote must not be counted twice.
    if (memberId !== formatId(peer.id) || !isInteger(hash) || !isInteger(index)) return;
    found.hashes.set(peer.id, hash);
    found.index = Math.max(found.index, index);
  }
}
