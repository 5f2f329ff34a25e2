// The members of a local cluster, as the watch of a primary sees them. The start check runs before
// their processes start.
import type { StepDown } from '../../foundation/base/index.ts';
import { provenanceOf } from '../../operations/backup/archive/promotions.ts';
import type { Primary, PrimaryFacts } from '../../operations/standby/index.ts';
import { installationIn, type InstalledCluster } from './installation.ts';
import type { MemberView, Observer } from './observer.ts';
import type { Paths } from './paths.ts';
import { readProgress } from './progress-file.ts';

export interface PrimaryHost extends InstalledCluster {
  readonly paths: Paths;
  readonly observer: Observer;
  readonly runsMembers: boolean;
  poll(withRates: boolean): Promise<MemberView[]>;
}

/** @param over a check that ends after this must not act on later members */
export function localPrimary(host: PrimaryHost, over: AbortSignal): Primary {
  const contact = async () => {
    const views = (await host.poll(false)).filter(({ status }) => status !== undefined);
    const view = views.find(({ role }) => role === 'leader') ?? views[0];
    return (
      view && {
        archive: host.observer.client(host.state, view.name).archive,
        isLeader: view.role === 'leader',
      }
    );
  };
  return {
    async facts() {
      if (!host.runsMembers) return recordedFacts(host);
      const member = await contact();
      if (member === undefined) return undefined;
      const origin = await member.archive.origin({});
      return {
        ...provenanceOf(origin),
        // The member has encoded it.
        stepDown: origin.stepDown === '' ? undefined : (JSON.parse(origin.stepDown) as StepDown),
        revision: origin.header?.revision ?? 0,
        isLeader: member.isLeader,
        hasLeader: member.isLeader,
      };
    },
    async stepDown(successor) {
      over.throwIfAborted();
      host.replacedBy = successor;
      if (!host.runsMembers) return;
      const request = { successor: successor.name, successorId: successor.id ?? '' };
      await (await contact())?.archive.stepDown({ ...request, isSuperseded: true }, {});
    },
    async isArchived() {
      const member = await contact();
      return member !== undefined && !(await member.archive.status())?.lagMs;
    },
    isServing: () => Promise.resolve(host.runsMembers),
  };
}

function recordedFacts({ paths, state, installationId }: PrimaryHost): PrimaryFacts {
  return {
    installation: installationIn(state, installationId),
    clusterId: readProgress(paths, state)?.clusterId ?? '',
    formerMembers: [],
    promotion: state.standby?.promotion,
    stepDown: undefined,
    revision: 0,
    isLeader: false,
    hasLeader: false,
  };
}
