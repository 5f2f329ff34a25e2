// A volume snapshot, a quorum recovery or an empty cluster can bring back access that the configuration
// has withdrawn. The store then has a lower serial than clients.json, until the clients are checked again.
import { ROOT, type AuthStore } from '../../auth/index.ts';
import {
  GrpcStatus,
  MANAGED_ROLE,
  StatusError,
  latin1FromBytes,
  managedSerial,
} from '../../base/index.ts';
import { readClientState } from '../../kubernetes/client-state.ts';

const OUTDATED =
  "access is suspended: the store's users are older than the declared clients; it resumes when the Deployment or the reconcile job has checked them";

/**
 * Returns a function that throws for the users of declared clients while the store is outdated. Data is
 * only rolled back while the member is stopped, so the file is read once.
 */
export function outdatedAccessCheck(tlsDir: string, auth: AuthStore): (user: string) => void {
  const { ledger, serial } = readClientState(tlsDir);
  let isCurrent = false;
  return (user) => {
    if (isCurrent || !ledger.has(user) || user === ROOT || auth.hasRole(user, ROOT)) return;
    const entries = auth.records.roles.get(MANAGED_ROLE)?.keyPermission ?? [];
    isCurrent = managedSerial(entries.map(({ key }) => latin1FromBytes(key))) >= serial;
    if (!isCurrent) throw new StatusError(GrpcStatus.Unavailable, OUTDATED);
  };
}
