// Suspends client access while the store's users are older than the declared clients. A volume
// snapshot, a quorum recovery or an empty cluster can bring back permissions that the configuration
// has revoked, and a new cluster has no users at all. The serial number in the store is then lower
// than the one in clients.json, until the clients are reconciled.
import { hash } from 'node:crypto';
import type { Suspension } from '../../api/index.ts';
import { ROOT, type AuthStore } from '../../auth/index.ts';
import {
  GrpcStatus,
  MANAGED_ROLE,
  StatusError,
  latin1FromBytes,
  managedSerial,
} from '../../../foundation/base/index.ts';
import { readClientState } from '../../server-flags/client-state.ts';
import { readLogin } from '../../server-flags/login-secret.ts';

const OUTDATED =
  "access is suspended: the store's users are missing or older than the declared clients; it resumes when they have been checked";

/**
 * A temporary token. Every member derives the same one, and rejects it once authentication is
 * enabled.
 */
const tokenOf = (user: string, password: string): string => hash('sha256', `${user}\0${password}`);

/** Data is only rolled back while the member is stopped, so the serial is read once. */
export function outdatedAccess(directory: string, auth: AuthStore): Suspension {
  const { ledger, serial } = readClientState(directory);
  let isCurrent = false;
  const isOutdated = (): boolean => {
    if (isCurrent) return false;
    const entries = auth.records.roles.get(MANAGED_ROLE)?.keyPermission ?? [];
    return !(isCurrent = managedSerial(entries.map(({ key }) => latin1FromBytes(key))) >= serial);
  };
  // Read each time, because the certificate can be replaced. Before 0.11, it was not recorded.
  const isAdmin = (user: string): boolean =>
    user !== '' && user === (readClientState(directory).admin ?? user);
  const isAdmitted = (user: string | undefined, token = ''): boolean => {
    if (user === ROOT || (user !== undefined && auth.hasRole(user, ROOT))) return true;
    if (user !== undefined && ledger.has(user)) return false;
    // Without authentication, any other trusted certificate would have access to everything.
    if (user !== undefined && (auth.isEnabled || isAdmin(user))) return true;
    // Until the reconciler has enabled authentication again, only its login distinguishes it
    // from other clients.
    const login = auth.isEnabled ? undefined : readLogin(directory);
    if (login === undefined) return auth.isEnabled;
    return hash('sha256', token) === hash('sha256', tokenOf(login.user, login.password));
  };
  const check: Suspension['check'] = (user, token) => {
    if (isOutdated() && !isAdmitted(user, token))
      throw new StatusError(GrpcStatus.Unavailable, OUTDATED);
  };
  const logIn: Suspension['logIn'] = (user, password) => {
    if (auth.isEnabled || !isOutdated()) return undefined;
    check(undefined, tokenOf(user, password));
    return tokenOf(user, password);
  };
  return { check, logIn };
}
