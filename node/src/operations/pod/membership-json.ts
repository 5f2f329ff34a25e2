// JSON encoding of the membership routes on the peer port. IDs are hexadecimal.
import { formatId, parseId } from '../../foundation/base/index.ts';
import type { ClusterMember } from '../../store/apply/index.ts';
import type { MembershipResponse } from './situation.ts';

export function encodeMembership(response: MembershipResponse): string {
  return JSON.stringify({
    ...response,
    clusterId: formatId(response.clusterId),
    leader: formatId(response.leader),
    members: response.members.map((member) => ({ ...member, id: formatId(member.id) })),
  });
}

/** @throws Error if the text is not a valid response */
export function decodeMembership(text: string): MembershipResponse {
  const fields = objectFrom(text);
  const { members } = fields;
  if (!Array.isArray(members)) throw new Error('the response has no members');
  return {
    clusterId: idFrom(fields['clusterId']),
    generation: numberFrom(fields['generation']),
    members: members.map(memberFrom),
    isConfirmed: fields['isConfirmed'] === true,
    isRemoved: fields['isRemoved'] === true,
    leader: idFrom(fields['leader']),
    commitIndex: numberFrom(fields['commitIndex']),
    appliedIndex: numberFrom(fields['appliedIndex']),
  };
}

/** @throws Error if the text is not a JSON object */
export function objectFrom(text: string): Record<string, unknown> {
  const parsed: unknown = JSON.parse(text);
  if (typeof parsed !== 'object' || parsed === null) throw new Error('not a JSON object');
  return parsed as Record<string, unknown>; // true of any object
}

/** @throws Error if the value is not an ID */
export function idFrom(value: unknown): bigint {
  const id = typeof value === 'string' ? parseId(value) : undefined;
  if (id === undefined) throw new Error(`${JSON.stringify(value)} is not a valid ID`);
  return id;
}

function numberFrom(value: unknown): number {
  if (typeof value !== 'number' || !Number.isSafeInteger(value))
    throw new Error(`${JSON.stringify(value)} is not an integer`);
  return value;
}

function memberFrom(value: unknown): ClusterMember {
  const fields = objectFrom(JSON.stringify(value));
  return {
    id: idFrom(fields['id']),
    name: textFrom(fields['name'] ?? ''),
    peerUrls: textsFrom(fields['peerUrls']),
    clientUrls: textsFrom(fields['clientUrls']),
    isLearner: fields['isLearner'] === true,
  };
}

function textFrom(value: unknown): string {
  if (typeof value !== 'string') throw new Error(`${JSON.stringify(value)} is not a string`);
  return value;
}

/** @throws Error unless it is a list of strings */
export function textsFrom(value: unknown): string[] {
  if (Array.isArray(value) && value.every((one) => typeof one === 'string')) return value;
  throw new Error(`${JSON.stringify(value)} is not a list of strings`);
}
