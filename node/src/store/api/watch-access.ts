// Ends the watches of a call when its user loses permission to read them. etcd checks only when a
// watch is created, so a deleted user would keep receiving events.
import { bytesFromLatin1, EMPTY_BYTES, type CallContext } from '../../foundation/base/index.ts';
import { END_OF_KEYS, type WatchOptions } from '../watch/index.ts';
import type { AccessControl } from './access.ts';

/**
 * Whether a call may still read a range that it watches. An expired token does not end a watch.
 * Enabling authentication ends an anonymous one only if clients are declared, because etcd keeps
 * it.
 * @param user the user that the watch was authorized for, or '' if authentication was disabled
 */
export function mayStillWatch(
  access: AccessControl,
  call: CallContext,
  user: string,
  { key, end }: Pick<WatchOptions, 'key' | 'end'>,
): boolean {
  // Otherwise a stream that is already open could add an anonymous watch, and keep it.
  if (access.awaitsAuthentication) return false;
  const name = user || access.certificateUser(call)?.username;
  if (name === undefined) return !(access.isEnabled && access.auth.isManaged);
  const rangeEnd =
    end === undefined ? EMPTY_BYTES : bytesFromLatin1(end === END_OF_KEYS ? '\0' : end);
  return access.auth.mayRead(name, bytesFromLatin1(key), rangeEnd);
}
