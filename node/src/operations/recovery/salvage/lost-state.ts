// Makes a salvaged database usable when users, roles or leases are lost, without widening access.
import { AuthRecords, ROOT } from '../../../store/auth/index.ts';
import { NO_LEASE, printable } from '../../../foundation/base/index.ts';
import { Lease, loadLeases, storeLease } from '../../../store/lease/index.ts';
import type { Backend } from '../../../store/storage/index.ts';
import type { Merge } from './merge.ts';

/** Long enough for the holder to return and renew it. */
const REPLACEMENT_TTL_SECONDS = 3_600;
const NAMED: Readonly<Record<string, string>> = { authUsers: 'users', authRoles: 'roles' };

/**
 * Returns a warning for each loss and each replacement.
 * @param isEnabledLater authentication is enabled in a commit that the result does not reach
 * @param newRootPassword hands a new password to the operator, and returns its hash
 */
export async function replaceLostState(
  { lostRecords, foreignBuckets, usedLeases }: Merge,
  target: Backend,
  isEnabledLater: boolean,
  newRootPassword: () => Promise<Uint8Array>,
): Promise<string[]> {
  const warnings = [...lostRecords].map(([bucket, remains]) => {
    if (NAMED[bucket] === undefined) return `records of the bucket "${bucket}" may be lost`;
    const names = new Set(remains.map(({ key }) => printable(Buffer.from(key).toString())));
    return `${NAMED[bucket]} may be lost, and with them their last writes. The damaged pages name ${[...names].join(', ') || 'none'}`;
  });

  const auth = new AuthRecords(target);
  // Authentication cannot be enabled without users.
  const mayHaveUsers = auth.users.names().length > 0 || lostRecords.has('authUsers');
  const isLost = lostRecords.has('auth') || (foreignBuckets.has('auth') && !auth.isEnabled);
  if (isLost || (isEnabledLater && !auth.isEnabled)) {
    auth.isEnabled = mayHaveUsers || isEnabledLater;
    auth.revision ||= 1;
    const state = auth.isEnabled
      ? 'enabled. If it was disabled before, run `binnacle ctl auth disable` as root'
      : 'disabled, because there were no users';
    warnings.push(`the authentication setting is lost. In the result, it is ${state}`);
  }
  if (auth.isEnabled && auth.users.get(ROOT) === undefined) {
    const password = await newRootPassword();
    auth.users.set(ROOT, { ...auth.users.blank(ROOT), password, roles: [ROOT] });
    warnings.push('the user root was lost, and is recreated with a new password');
  }
  const root = auth.users.get(ROOT);
  // Nobody could disable authentication otherwise.
  if (auth.isEnabled && root !== undefined && !root.roles.includes(ROOT))
    auth.users.set(ROOT, { ...root, roles: [...root.roles, ROOT].sort() });

  const leases = new Set(usedLeases);
  leases.delete(NO_LEASE);
  loadLeases(target, ({ id }) => void leases.delete(id));
  for (const id of leases) storeLease(target, new Lease(id, REPLACEMENT_TTL_SECONDS, 0));
  if (leases.size > 0)
    warnings.push(`${leases.size} leases that keys refer to are granted again, for one hour`);
  return warnings;
}
