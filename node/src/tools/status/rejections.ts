// Findings about members that are up but reject requests, which must not be mistaken for members
// that are down.
import type { Member } from '../../foundation/client/index.ts';
import { isMembers } from './names.ts';
import type { EndpointObservation, Observation } from './observation.ts';
import type { Finding } from './finding.ts';

/** Whether the member is up, even if it did not return its status. */
export const responds = ({
  status,
  needsLogin,
  audit,
  report,
  progress,
  disk,
}: EndpointObservation): boolean =>
  status !== undefined ||
  progress?.leader === 0n ||
  disk === 'stalled' ||
  needsLogin === true ||
  audit !== undefined ||
  report?.progress?.canCommit === false ||
  Boolean(report?.states.length);

export const isReachable = ({ endpoints }: Observation, member: Member): boolean =>
  endpoints.some((one) => responds(one) && isMembers(one, member));

export function loginFindings(endpoints: readonly EndpointObservation[]): Finding[] {
  const denied = endpoints.filter(({ needsLogin }) => needsLogin === true);
  if (denied.length === 0) return [];
  const names = denied.map(({ endpoint }) => endpoint).join(', ');
  return [
    {
      severity: 'warning',
      what: `${names} ${denied.length === 1 ? 'is' : 'are'} up, but the cluster cannot be checked without a valid login (${denied[0]?.error})`,
      advice:
        'authentication is enabled: run the command again with `--user NAME`, or with `--cert` and `--key` for a user',
    },
  ];
}
