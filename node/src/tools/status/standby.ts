// What `binnacle doctor` reports about a standby, whose members have no quorum and no status.
import { promotionSummary } from '../../operations/standby-state/index.ts';
import type { StandbyProgress } from '../../foundation/wire/standby-progress.ts';
import { certificateFindings } from './certificates.ts';
import { clockFindings } from './clocks.ts';
import { DEGRADED, type Finding } from './finding.ts';
import { handshakeFindings } from './handshakes.ts';
import { stateFindings } from './member-states.ts';
import { isMembers, nameOf } from './names.ts';
import type { EndpointObservation, Observation } from './observation.ts';
import { responds } from './rejections.ts';

type Endpoints = Pick<Observation, 'endpoints'>;

const reports = ({ report }: EndpointObservation, ...codes: string[]): boolean =>
  report?.states.some(({ code }) => codes.includes(code)) ?? false;

/** False as soon as one member serves, as during a promotion. */
export const isFollowing = ({ endpoints }: Endpoints): boolean =>
  endpoints.some((one) => reports(one, 'standby', 'standby-stalled')) &&
  endpoints.every(({ status }) => status === undefined);

export const hasSteppedDown = ({ endpoints }: Endpoints): boolean =>
  endpoints.some((one) => reports(one, 'stepped-down'));

export function standbyFindings(seen: Observation): Finding[] {
  const down = seen.endpoints.filter((one) => !responds(one) && one.handshakeError === undefined);
  return [
    ...stateFindings(seen),
    ...down.map(({ endpoint, error = 'no response' }): Finding => ({
      severity: 'warning',
      ...DEGRADED,
      what: `${endpoint}, a member of the standby, is unreachable: ${error}`,
      advice: 'check that it is running; a promotion takes longer without it',
    })),
    ...handshakeFindings(seen),
    ...certificateFindings(seen),
    ...clockFindings(seen),
  ];
}

/** The members of a promoted cluster that are still those of a standby. */
export const laggardFindings = ({ endpoints, members }: Observation): Finding[] =>
  endpoints
    .filter((one) => one.report?.standby && members.some((member) => isMembers(one, member)))
    .map((one) => ({
      severity: 'warning',
      ...DEGRADED,
      what: `${nameOf(one, members)} has not started on the promoted data yet`,
      advice: 'wait; if this persists, check its log',
    }));

export interface StandbyNote extends Finding {
  readonly member: {
    readonly name: string;
    readonly endpoint: string;
    readonly role: 'standby';
    readonly revision: number;
    readonly standby: StandbyProgress;
  };
}

/** Like `memberNotes`, for the JSON output. */
export function standbyNotes({ endpoints, members }: Observation): StandbyNote[] {
  return endpoints.flatMap((one) => {
    const standby = one.report?.standby;
    if (standby === undefined) return [];
    const name = nameOf(one, members);
    const { revision } = standby;
    return {
      severity: 'note',
      what: `${name} is reachable: standby, revision ${revision}`,
      advice: 'no action needed',
      member: { name, endpoint: one.endpoint, role: 'standby', revision, standby },
    };
  });
}

export function promotionNotes({ promotion }: Observation): Finding[] {
  if (promotion === undefined) return [];
  const what = `Last promotion: ${promotionSummary(promotion)}`;
  return [{ severity: 'note', what, advice: 'no action needed' }];
}
