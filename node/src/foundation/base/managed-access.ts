// The store's record of what the configuration's `clients` manage: a role that nobody holds, with
// one permission per entry. Only root can change it, deleting keys does not affect it, and backups
// contain it.

export const MANAGED_ROLE = 'binnacle-managed';

/**
 * - `user`, `role`: was created from the configuration
 * - `limit`: `NAME/SUBJECT`, one limit of a user or prefix; `limits`: all of a subject's, in
 *   older records
 * - `credential`: `GENERATION/USER`, an entry of the ledger of users
 * - `password`: a restore has cleared this user's generated password
 * - `promotion`: the configuration has agreed with the users that this promotion inherited
 * - `serial`: counts the changes of access that the store has received
 */
export type ManagedKind =
  'user' | 'role' | 'limit' | 'limits' | 'credential' | 'password' | 'promotion' | 'serial';

export const managedKey = (kind: ManagedKind, name: string): string =>
  `_binnacle/managed/${kind}/${name}`;

export function managedNames(keys: Iterable<string>, kind: ManagedKind): string[] {
  const start = managedKey(kind, '');
  return [...keys].flatMap((key) => (key.startsWith(start) ? key.slice(start.length) : []));
}

export const managedSerial = (keys: Iterable<string>): number =>
  Math.max(0, ...managedNames(keys, 'serial').map(Number).filter(Number.isSafeInteger));

/** The entries of a kind whose names have two parts. */
export const managedPairs = (
  keys: Iterable<string>,
  kind: 'limit' | 'credential',
): [string, string][] =>
  managedNames(keys, kind).map((name) => [
    name.slice(0, name.indexOf('/')),
    name.slice(name.indexOf('/') + 1),
  ]);
