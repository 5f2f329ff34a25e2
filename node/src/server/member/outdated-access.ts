// Suspends client access while the store's users are older than the declared clients. A volume
// snapshot, a quorum recovery or an empty cluster can bring back permissions that the configuration
// has revoked. The serial number in the store is then lower than the one in clients.json, until the
// clients are reconciled again.
import { hash } from 'node:crypto';
import type { Suspension } from '../../api/index.ts';
import { ROOT, type AuthStore } from '../../auth/index.ts';
import {
  GrpcStatus,
  MANAGED_ROLE,
  StatusError,
  latin1FromBytes,
  managedSerial,
} from '../../base/index.ts';
import { readClientState } from '../../kubernetes/client-state.ts';
import { readLogin } from '../../kubernetes/login-secret.ts';

const OUTDATED =
  "access is suspended: the store's users are older than the declared clients; it resumes when the reconciler has checked them";

/**
 * A temporary token. Every member derives the same one, and rejects it once authentication is
 * enabled.
 */
const tokenOf = (user: string, password: string): string => hash('sha256', `${user}\0${password}`);

/** Data is only rolled back while the member is stopped, so clients.json is read once. */
export function outdatedAccess(tlsDir: string, auth: AuthStore): Suspension {
  const { ledger, serial } = readClientState(tlsDir);
  let isCurrent = false;
  const isOutdated = (): boolean => {
    if (isCurrent) return false;
    const entries = auth.records.roles.get(MANAGED_ROLE)?.keyPermission ?? [];
    return !(isCurrent = managedSerial(entries.map(({ key }) => latin1FromBytes(key))) >= serial);
  };
  const isAdmitted = (user: string | undefined, token = ''): boolean => {
    if (user !== undefined) return !ledger.has(user) || user === ROOT || auth.hasRole(user, ROOT);
    // Until the reconciler has enabled authentication again, only its login distinguishes it
    // from other clients.
    const login = auth.isEnabled ? undefined : readLogin(tlsDir);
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
