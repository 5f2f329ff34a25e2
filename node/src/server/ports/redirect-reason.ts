// Decides when a member sends clients to other members. failover.ts decides which ones, and how.
import type { Router } from '../../peer/index.ts';
import type { Member } from '../member/member.ts';

/** With the router's own delay, this is longer than a pause of half an election timeout. */
const CUT_OFF_ELECTIONS = 0.5;

export class RedirectReason {
  private readonly member: Member;
  private readonly router: Router;
  private cutOffMs = 0;

  constructor(member: Member, router: Router) {
    this.member = member;
    this.router = router;
  }

  /** Call once per heartbeat interval. Returns why the member cannot serve, or undefined if it can. */
  onBeat(): string | undefined {
    const { config, membership, isBacklogFull } = this.member;
    this.cutOffMs = this.isCutOff ? this.cutOffMs + config.heartbeatIntervalMs : 0;
    if (!isBacklogFull && this.cutOffMs <= CUT_OFF_ELECTIONS * config.electionTimeoutMs)
      return undefined;
    // The other voters must be a quorum without this member.
    if (membership.voters().length < 3) return undefined;
    return isBacklogFull ? 'the disk is stalled' : 'the member cannot reach a quorum';
  }

  private get isCutOff(): boolean {
    const { leader, localId, membership } = this.member;
    if (this.router.canSend(leader)) return false;
    const voters = membership.voters();
    const reachable = voters.filter(({ id }) => id === localId || this.router.canSend(id));
    return reachable.length <= voters.length / 2;
  }
}
