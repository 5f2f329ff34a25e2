// Decides whether this member is cut off from a quorum, and whether its clients would fare better
// elsewhere. They would not if the other members are paused or down. Their hosts then still accept
// or refuse connections, which hosts beyond a broken link do not.
import { quorumOf, type Membership } from '../../apply/index.ts';
import type { MemberId } from '../../../foundation/base/index.ts';
import type { Router } from '../../peer/index.ts';

/** With the router's own delay, this is longer than a pause of half an election timeout. */
const CUT_OFF_ELECTIONS = 0.5;
/**
 * A proxy or a firewall can respond in place of a host, so that evidence expires. It does so before
 * streams end with "no leader".
 */
const EVIDENCE_ELECTIONS = 3;
const DIAL_AT_TICK = 2;

type Links = Pick<Router, 'canSend' | 'hostResponds'>;

export class Isolation {
  private readonly membership: Membership;
  private readonly electionTicks: number;
  private ticks = 0;
  /** The unreachable voters whose hosts have not responded either. They may be serving. */
  private beyond = new Set<MemberId>();

  constructor(membership: Membership, electionTicks: number) {
    this.membership = membership;
    this.electionTicks = electionTicks;
  }

  get isCutOff(): boolean {
    return this.ticks > CUT_OFF_ELECTIONS * this.electionTicks;
  }

  /** Whether this member is cut off only because no quorum is running. */
  get isClusterDown(): boolean {
    if (!this.isCutOff || this.ticks > EVIDENCE_ELECTIONS * this.electionTicks) return false;
    return this.beyond.size < quorumOf(this.membership.voters().length);
  }

  tick(links: Links, leader: MemberId): void {
    const lost = links.canSend(leader) ? undefined : this.lostQuorum(links);
    this.ticks = lost === undefined ? 0 : this.ticks + 1;
    if (this.ticks !== DIAL_AT_TICK) return;
    const beyond = (this.beyond = new Set(lost));
    for (const id of beyond)
      void links.hostResponds(id).then((responds) => responds && beyond.delete(id));
  }

  /** The unreachable voters, or undefined if the others are a quorum. */
  private lostQuorum(links: Links): MemberId[] | undefined {
    const voters = this.membership.voters().map(({ id }) => id);
    const lost = voters.filter((id) => id !== this.membership.localId && !links.canSend(id));
    return voters.length - lost.length < quorumOf(voters.length) ? lost : undefined;
  }
}
