// The calls that manage users, roles and limits, with keys as latin1 text.
import { bytesFromLatin1, latin1FromBytes } from '../../../foundation/base/index.ts';
import type { Client } from '../../../foundation/client/index.ts';
import type { Grant, RoleChange } from './permissions.ts';

/** The part of a root client that is used. */
export interface AdminClient extends Pick<Client, 'get' | 'put' | 'delete'> {
  readonly auth: Omit<Client['auth'], 'disable'>;
}

export const ROOT = 'root';
/** Where members read limits from (policy/limits/limit.ts). */
export const LIMITS_PREFIX = '_binnacle/limits/';

export async function grantsOf({ auth }: AdminClient, role: string): Promise<Grant[]> {
  return (await auth.permissionsOf(role)).map(({ access, key, rangeEnd }) => ({
    access,
    key: latin1FromBytes(key),
    rangeEnd: latin1FromBytes(rangeEnd),
  }));
}

export function changeRole(
  { auth }: AdminClient,
  role: string,
  { kind, grant }: RoleChange,
): Promise<unknown> {
  const key = bytesFromLatin1(grant.key);
  const range = { rangeEnd: bytesFromLatin1(grant.rangeEnd) };
  return kind === 'grant'
    ? auth.grantPermission(role, grant.access, key, range)
    : auth.revokePermission(role, key, range);
}

/** Members ignore all limits of a subject if one is invalid. */
export function validLimits(text: string): { valid: Record<string, unknown>; isIntact: boolean } {
  try {
    const all = Object.entries(JSON.parse(text || '{}') as object); // each value is checked
    const valid = all.filter(([, value]) => Number.isSafeInteger(value) && value > 0);
    return { valid: Object.fromEntries(valid), isIntact: valid.length === all.length };
  } catch {
    return { valid: {}, isIntact: false };
  }
}
