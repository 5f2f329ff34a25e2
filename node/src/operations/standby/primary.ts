// What the watch of a primary (primary-watch.ts) needs from its members.
import { formatId, type NamedInstallation, type StepDown } from '../../foundation/base/index.ts';
import type { Provenance } from '../backup/archive/promotions.ts';
import { formerMembers, installationOf, promotionIn } from '../../store/member-data/index.ts';
import { stepDownAsSuperseded, type Member } from '../../store/server/index.ts';

export interface PrimaryFacts extends Provenance {
  readonly stepDown: StepDown | undefined;
  readonly revision: number;
  readonly isLeader: boolean;
  readonly hasLeader: boolean;
}

export interface Primary {
  /** Undefined while no member responds. */
  facts(): Promise<PrimaryFacts | undefined>;
  /** Resolves once the member's database has the entry. */
  stepDown(successor: NamedInstallation): Promise<void>;
  isArchived(): Promise<boolean>;
  /** Whether the cluster already serves clients, so that this is only the restart of a member. */
  isServing(): Promise<boolean>;
}

/** For a member in this process. */
export function primaryOf(
  member: Member,
  others: Pick<Primary, 'isArchived' | 'isServing'>,
): Primary {
  return {
    ...others,
    facts() {
      const meta = member.state.backend.bucket('meta');
      return Promise.resolve({
        installation: installationOf(member),
        clusterId: formatId(member.membership.clusterId),
        formerMembers: formerMembers(meta),
        promotion: promotionIn(meta),
        stepDown: member.state.stepDown.current,
        revision: member.state.store.revision,
        isLeader: member.isLeader,
        hasLeader: member.leader !== 0n,
      });
    },
    stepDown: (successor) =>
      stepDownAsSuperseded(member, successor).then(() => member.commitBackend()),
  };
}
