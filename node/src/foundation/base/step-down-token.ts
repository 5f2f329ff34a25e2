// The value of standby.stepDownFor. A standby prints it, and the primary checks it against its own
// archive, so neither has to reach the other.
import { utf8FromText } from './text.ts';
import { crc32c } from './crc.ts';

const TOKEN = /^(.+)@([0-9a-f]{16})-([0-9a-f]{8})-([0-9a-f]{8})-[0-9a-f]{8}$/;

/** What a standby follows. A timeline belongs to one installation and one of its epochs. */
export interface FollowedArchive {
  readonly timeline: string;
  /** The key that the newest segments are encrypted with; '' for none. */
  readonly keyId: string;
}

export interface Successor {
  readonly name: string;
  readonly id: string;
}

const digestOf = (text: string): string =>
  crc32c(0, utf8FromText(text)).toString(16).padStart(8, '0');

export function stepDownToken({ name, id }: Successor, archive: FollowedArchive): string {
  const fields = `${name}@${id}-${digestOf(archive.timeline)}-${digestOf(archive.keyId)}`;
  return `${fields}-${digestOf(fields)}`;
}

/** Undefined if the token is mistyped. */
export function successorIn(token: string): Successor | undefined {
  const [, name, id] = TOKEN.exec(token) ?? [];
  const isIntact = token.slice(-8) === digestOf(token.slice(0, -9));
  return isIntact && name !== undefined && id !== undefined ? { name, id } : undefined;
}

/** Why the cluster that writes this archive must not step down for the token; '' if it may. */
export function tokenProblem(token: string, archive: FollowedArchive): string {
  const [, name, , timeline, key] = TOKEN.exec(token) ?? [];
  if (!token.includes('@'))
    return "a name is not accepted. Use the token that the standby's status shows after 'stepDownFor:'";
  if (successorIn(token) === undefined) return "it is mistyped. Copy it from the standby's status";
  if (timeline !== digestOf(archive.timeline))
    return `it has been used, or ${name} printed it for another cluster or an earlier timeline. Remove it, or copy the current one from the standby's status`;
  if (key !== digestOf(archive.keyId))
    return `the encryption key has changed since ${name} printed it. Give the standby the new key, and copy the current token from its status`;
  return '';
}
