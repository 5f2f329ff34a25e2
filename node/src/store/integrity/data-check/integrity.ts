// Connects the scrub, the comparison between members and the repair, and decides whether the
// database may be copied. docs/design/data-check.md states the invariants.
import { EtcdError, GrpcStatus, StatusError, pause } from '../../../foundation/base/index.ts';
import type { CheckedMember, OpenedFiles, PeerQueries } from '../deps.ts';
import type { Endpoint } from '../../peer/index.ts';
import { DataCheck, type ComparisonHooks } from './data-check.ts';
import { dataCheckEndpoints } from './endpoints.ts';
import { Repair } from './repair.ts';
import { Scrubber } from './scrubber.ts';

/** Delays the rejection, because Raft retries a failed snapshot at the next heartbeat. */
const REFUSAL_DELAY_MS = 1_000;
/** Limits how often leadership is transferred, because the next leader may be damaged too. */
const STEP_DOWN_INTERVAL_MS = 10_000;

export interface DataCheckHooks extends ComparisonHooks {
  readonly onDamaged?: ((reason: string) => void) | undefined;
  /** A copy is ready. The member must stop; its next start installs it. */
  readonly onCopyReady: () => void;
}

export class Integrity {
  readonly scrubber: Scrubber;
  /** Undefined without --data-check, like the repair and the endpoints. */
  readonly check: DataCheck | undefined;
  readonly endpoints: readonly Endpoint[] = [];
  private readonly member: CheckedMember;
  private readonly repair: Repair | undefined;
  private isStopped = false;
  private steppedDownMs = -Infinity;

  constructor(member: CheckedMember, boot: OpenedFiles, calls: PeerQueries, hooks: DataCheckHooks) {
    this.member = member;
    const scrubber = (this.scrubber = new Scrubber(member));
    boot.damage.report = (error) => scrubber.report(error);
    scrubber.onDamaged = (reason) => {
      hooks.onDamaged?.(reason);
      this.repair?.fetchCopy().then((isReady) => isReady && hooks.onCopyReady(), hooks.onFatal);
    };
    if (!member.config.dataCheck) return;
    this.repair = new Repair(member, calls, scrubber);
    // The leader responds for the others about leases.
    const own = { ...hooks, whileOutvoted: () => this.stepDown() };
    const check = (this.check = new DataCheck(member, calls, scrubber, own));
    this.endpoints = dataCheckEndpoints(member, check, (isChosen) =>
      isChosen ? this.damageText : this.objection(true),
    );
  }

  /** What a majority has contradicted in this member's database. Wrong passwords matter most. */
  get outvoted(): 'passwords' | 'data' | undefined {
    const parts = this.check?.outvoted;
    if (parts === undefined || parts.isEmpty) return undefined;
    return parts.has({ name: 'passwords' }) ? 'passwords' : 'data';
  }

  start(): void {
    this.scrubber.start();
    this.check?.start();
  }

  stop(): void {
    this.isStopped = true;
    this.scrubber.stop();
    this.check?.stop();
    this.repair?.stop();
  }

  /**
   * Call before sending a snapshot or a backup. Pages without a checksum are sent even if too few
   * members respond to confirm them, because a cluster that has lost members needs snapshots and
   * backups.
   * @throws StatusError
   */
  async beforeCopy(): Promise<void> {
    const objection = await this.objection(false);
    if (this.isStopped) throw new EtcdError('Stopped');
    if (objection === undefined) return;
    if (this.damageText !== undefined) this.stepDown();
    await pause(this.member.world.clock, REFUSAL_DELAY_MS);
    throw new StatusError(
      GrpcStatus.Unavailable,
      `member ${this.member.config.name} does not provide a snapshot, because ${objection}. Use another member, and see this member's log`,
    );
  }

  /**
   * Transfers leadership, because only the leader can send a snapshot to a follower that needs one.
   */
  private stepDown(): void {
    const { member } = this;
    const nowMs = member.world.clock.monotonicMs();
    if (!member.isLeader || nowMs - this.steppedDownMs < STEP_DOWN_INTERVAL_MS) return;
    this.steppedDownMs = nowMs;
    void member.leadership.transferAway();
  }

  private get damageText(): string | undefined {
    const { damage } = this.scrubber;
    return damage === undefined ? undefined : `its database is damaged (${damage})`;
  }

  /** Why the database must not be copied. Pages with a checksum are verified as they are sent. */
  private async objection(needsProof: boolean): Promise<string | undefined> {
    const { check, scrubber } = this;
    if (check === undefined || this.damageText !== undefined) return this.damageText;
    const isCovered = await scrubber.isCovered();
    const health = check.isSuspect ? 'suspect' : isCovered ? 'verified' : await check.verify();
    if (this.damageText !== undefined) return this.damageText;
    if (health === 'suspect') return "its data differs from another member's";
    if (health === 'unverified' && needsProof)
      return 'some of its pages have no checksum, and no majority confirms them';
    return undefined;
  }
}
