// Makes a salvaged database usable when users, roles or leases are lost, without widening access.
import { AuthRecords, ROOT } from '../../auth/index.ts';
import { NO_LEASE, printable } from '../../base/index.ts';
import { Lease } from '../../lease/index.ts';
import { loadLeases, storeLease } from '../../lease/lease-bucket.ts';
import type { Backend } from '../../storage/index.ts';
import type { Merge } from './merge.ts';

/** Long enough for the holder to return and renew it. */
const REPLACEMENT_TTL_SECONDS = 3_600;
const NAMED: Readonly<Record<string, string>> = { authUsers: 'users', authRoles: 'roles' };

/**
 * Returns a warning for each loss and each replacement.
 * @param newRootPassword hands a new password to the operator, and returns its hash
 */
export async function replaceLostState(
  { lostRecords, usedLeases }: Merge,
  target: Backend,
  newRootPassword: () => Promise<Uint8Array>,
): Promise<string[]> {
  const warnings = [...lostRecords].map(([bucket, remains]) => {
    if (NAMED[bucket] === undefined) return `records of the bucket "${bucket}" may be lost`;
    const names = new Set(remains.map(({ key }) => printable(Buffer.from(key).toString())));
    return `${NAMED[bucket]} may be lost, and with them their last writes. The damaged pages name ${[...names].join(', ') || 'none'}`;
  });

  const auth = new AuthRecords(target);
  if (lostRecords.has('auth')) {
    auth.isEnabled = auth.users.names().length + (lostRecords.get('authUsers')?.length ?? 0) > 0;
    auth.revision ||= 1;
    const state = auth.isEnabled
      ? 'enabled, because there were users'
      : 'DISABLED, because no user was found';
    warnings.push(`the authentication setting is lost. In the result, it is ${state}`);
  }
  if (auth.isEnabled && auth.users.get(ROOT) === undefined) {
    const password = await newRootPassword();
    auth.users.set(ROOT, { ...auth.users.blank(ROOT), password, roles: [ROOT] });
    warnings.push('the user root was lost, and is recreated with a new password');
  }

  const leases = new Set(usedLeases);
  leases.delete(NO_LEASE);
  loadLeases(target, ({ id }) => void leases.delete(id));
  for (const id of leases) storeLease(target, new Lease(id, REPLACEMENT_TTL_SECONDS, 0));
  if (leases.size > 0)
    warnings.push(`${leases.size} leases that keys refer to are granted again, for one hour`);
  return warnings;
}
