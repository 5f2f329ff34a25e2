// etcd's JSON format for members, used in the backend, in configuration changes and on the peer
// port. IDs are unquoted 64-bit JSON numbers.
import {
  EtcdError,
  parseExactJson,
  textFromUtf8,
  utf8FromText,
  type MemberId,
} from '../../foundation/base/index.ts';

const INTEGER = /^\d+$/;

export interface ClusterMember {
  readonly id: MemberId;
  readonly peerUrls: readonly string[];
  readonly isLearner: boolean;
  /** Empty until the member has started and published its attributes. */
  readonly name: string;
  readonly clientUrls: readonly string[];
}

/** The context of a configuration change that adds or promotes a member. */
export interface MemberChange {
  readonly member: ClusterMember;
  readonly isPromote: boolean;
}

export function isStarted(member: ClusterMember): boolean {
  return member.name !== '';
}

export function jsonFromMember(member: ClusterMember): string {
  return `{${memberFields(member)}}`;
}

export function jsonFromMemberChange(change: MemberChange): string {
  return `{${memberFields(change.member)},"isPromote":${change.isPromote}}`;
}

export function jsonFromMembers(members: readonly ClusterMember[]): string {
  return `[${members.map(jsonFromMember).join(',')}]`;
}

function memberFields(member: ClusterMember): string {
  const fields = [`"id":${member.id}`, `"peerURLs":${JSON.stringify(member.peerUrls)}`];
  if (member.isLearner) fields.push('"isLearner":true');
  if (member.name !== '') fields.push(`"name":${JSON.stringify(member.name)}`);
  if (member.clientUrls.length > 0)
    fields.push(`"clientURLs":${JSON.stringify(member.clientUrls)}`);
  return fields.join(',');
}

/** @throws Error if the text is not a valid member */
export function memberFromJson(text: string): ClusterMember {
  return memberFromObject(parseExactJson(text, INTEGER));
}

/** @throws Error if the text is not a valid member list */
export function membersFromJson(text: string): ClusterMember[] {
  const list = parseExactJson(text, INTEGER);
  if (!Array.isArray(list)) throw new Error('not a list of members');
  return list.map(memberFromObject);
}

/** @throws Error if the bytes are not a valid member change */
export function memberChangeFromBytes(bytes: Uint8Array): MemberChange {
  const object = parseExactJson(textFromUtf8(bytes) ?? '', INTEGER);
  const isPromote = isObject(object) && object['isPromote'] === true;
  return { member: memberFromObject(object), isPromote };
}

export function bytesFromMemberChange(change: MemberChange): Uint8Array {
  return utf8FromText(jsonFromMemberChange(change));
}

function memberFromObject(object: unknown): ClusterMember {
  if (!isObject(object)) throw new Error('not a member');
  const id = object['id'] ?? 0n;
  if (typeof id !== 'bigint') throw new Error('member without an id');
  return {
    id,
    peerUrls: stringsOf(object['peerURLs']),
    isLearner: object['isLearner'] === true,
    name: typeof object['name'] === 'string' ? object['name'] : '',
    clientUrls: stringsOf(object['clientURLs']),
  };
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function stringsOf(value: unknown): string[] {
  return Array.isArray(value) ? value.filter((item) => typeof item === 'string') : [];
}

/** Maps etcd's error text, from the response to a forwarded promotion, back to the error. */
export function promotionError(text: string): EtcdError | undefined {
  if (text.includes('can only promote a learner member'))
    return new EtcdError(text.includes('in sync') ? 'LearnerNotReady' : 'MemberNotLearner');
  if (text.includes('ID not found') || text.includes('member not found')) {
    return new EtcdError('MemberNotFound');
  }
  return undefined;
}
