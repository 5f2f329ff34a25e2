// Matches endpoints with members, and names them in findings.
import { formatId } from '../../foundation/base/index.ts';
import type { Member } from '../../foundation/client/index.ts';
import type { EndpointObservation } from './observation.ts';

export function isMembers(
  { status, report, endpoint }: EndpointObservation,
  { id, clientUrls }: Member,
): boolean {
  if (status !== undefined) return status.header.memberId === id;
  return report?.memberId ? report.memberId === formatId(id) : clientUrls.includes(endpoint);
}

export function titleOf({ id, name }: Member): string {
  return name === '' ? formatId(id) : name;
}

export function nameOf(one: EndpointObservation, members: readonly Member[]): string {
  const found = members.find((member) => isMembers(one, member));
  return found?.name || one.report?.name || (found ? titleOf(found) : one.endpoint);
}
