// The checks that InitialCorruptCheck, --corrupt-check-time and CompactHashCheck enable. Unlike the
// data check, they need only HashKV, so they also work with etcd members. Each compares one of this
// member's hashes with the peers'. They differ in which hash they use, and in which member they
// report as corrupt.
import { formatId, messageOf, type MemberId, type Timer } from '../../foundation/base/index.ts';
import { AlarmAction, AlarmRequest, AlarmType } from '../../foundation/wire/gen/rpc.ts';
import type { HashedMember, HashQueries } from './deps.ts';
import { HashPoll } from './hash-poll.ts';

/** Yields the corrupt members, each with the evidence. */
type Audit = () => AsyncIterable<readonly [MemberId, string]>;

export class CorruptionCheck {
  private readonly member: HashedMember;
  private readonly calls: HashQueries;
  private readonly scheduled = new Map<Audit, Timer>();
  /** The newest compaction on whose hash all members agreed. */
  private agreedRevision = 0;

  constructor(member: HashedMember, calls: HashQueries) {
    this.member = member;
    this.calls = calls;
  }

  /** @throws Error if any peer disagrees with this member */
  async beforeServing(): Promise<void> {
    const { member, calls } = this;
    const poll = await HashPoll.ofLatest(member, calls, await member.store.hashKv(0));
    // etcd's tests and users' alerts match the start of the error.
    if (poll.dissenters().length > 0)
      throw new Error(
        `${formatId(member.localId)} found data inconsistency with peers (hashes: ${poll}). Copy the data directory of the member that is in the minority, and then replace that member`,
      );
    member.logger.info('no peer contradicts the hash of the keys', { hashes: String(poll) });
  }

  start(): void {
    const { corruptCheckTimeMs, compactHashCheckTimeMs, featureGates } = this.member.config;
    if (corruptCheckTimeMs > 0) this.schedule(() => this.currentKeys(), corruptCheckTimeMs);
    if (featureGates.compactHashCheck)
      this.schedule(() => this.compactions(), compactHashCheckTimeMs);
  }

  stop(): void {
    for (const timer of this.scheduled.values()) timer.cancel();
    this.scheduled.clear();
  }

  private schedule(audit: Audit, intervalMs: number): void {
    const { member } = this;
    const run = async (): Promise<void> => {
      try {
        if (member.isLeader) for await (const [id, reason] of audit()) await this.alarm(id, reason);
      } catch (error) {
        member.logger.warn('corruption check failed; will retry', { error: messageOf(error) });
      }
      if (this.scheduled.has(audit)) this.schedule(audit, intervalMs);
    };
    this.scheduled.set(
      audit,
      member.world.clock.after(intervalMs, () => void run()),
    );
  }

  /** The leader's data is the reference, unless the leader cannot reproduce its own hash. */
  private async *currentKeys(): ReturnType<Audit> {
    const { member, calls } = this;
    const { store } = member;
    const own = await store.hashKv(0);
    const poll = await HashPoll.ofLatest(member, calls, own);
    // After this, the leader has applied everything that a peer had when it responded.
    await member.linearizableRead();
    const dissenters = poll.dissenters();
    for (const [id, { revision, compactRevision }] of poll.responses) {
      if (dissenters.includes(id)) yield [id, `hashes up to revision ${own.revision}: ${poll}`];
      else if (revision > store.revision || compactRevision > Math.max(0, store.compactRevision))
        yield [id, `revision ${revision}, compacted at ${compactRevision}, was never committed`];
    }
    const isIdle = store.revision === own.revision && store.compactRevision === own.compactRevision;
    if (isIdle && (await store.hashKv(0)).hash !== own.hash)
      yield [member.localId, `two reads of revision ${own.revision} gave different hashes`];
    member.logger.info('compared the hash of the keys with the peers', { hashes: String(poll) });
  }

  /** The majority is the reference. etcd's tests wait for the log message. */
  private async *compactions(): ReturnType<Audit> {
    const { member, calls } = this;
    for (const own of member.store.hashes().toReversed()) {
      if (own.revision <= this.agreedRevision) break;
      const poll = await HashPoll.take(member, calls, own);
      const outvoted = poll.outvoted();
      for (const id of outvoted) yield [id, `hashes of the compaction at ${own.revision}: ${poll}`];
      if (outvoted.length > 0) break;
      if (poll.isComplete) this.agreedRevision = own.revision;
    }
    member.logger.info('finished compaction hash check');
  }

  private async alarm(memberId: MemberId, reason: string): Promise<void> {
    const fields = { 'corrupt-member-id': formatId(memberId), reason };
    this.member.logger.error('detected corruption; raising the CORRUPT alarm', fields);
    const request = { action: AlarmAction.ACTIVATE, memberId, alarm: AlarmType.CORRUPT };
    await this.member.propose({ alarm: AlarmRequest.create(request) });
  }
}
