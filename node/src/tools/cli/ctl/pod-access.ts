// In a member's container, `binnacle ctl` takes the scheme and certificates from the member's TLS
// directory.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { messageOf } from '../../../foundation/base/index.ts';
import type { Login, TlsOptions } from '../../../foundation/client/index.ts';
import { secretFiles } from '../../../operations/cluster-access/index.ts';
import { CLIENT_PORT, LOCAL_HOST } from '../../../operations/kubernetes/addresses.ts';
import { readLogin } from '../../../store/server-flags/login-secret.ts';
import { tunnels } from '../../../foundation/platform/tunnels.ts';
import { readTlsPolicies, type TlsPolicy } from '../../../store/server-flags/tls-policy.ts';
import { UsageError } from '../../terminal/errors.ts';

/** Points to the member's --tls-dir. */
export const TLS_DIR_VARIABLE = 'BINNACLE_TLS_DIR';

export interface PodAccess {
  /** The member in the same container. */
  readonly endpoint: string;
  /** The kit's client certificate, which authenticates as root; undefined if TLS is disabled. */
  readonly tls: TlsOptions | undefined;
  /** For members that do not require a client certificate. */
  readonly login: Login | undefined;
}

/**
 * Returns undefined outside a member's container.
 * @throws UsageError if the directory has no valid policy
 */
export function podAccess(
  environment: Readonly<Record<string, string | undefined>> = process.env,
): PodAccess | undefined {
  const directory = environment[TLS_DIR_VARIABLE] ?? '';
  if (directory === '') return undefined;
  const policy = policyIn(directory);
  const login = readLogin(directory);
  const address = `${tunnels()?.ownHost ?? LOCAL_HOST}:${CLIENT_PORT}`;
  if (policy.accept === 'plain') return { endpoint: `http://${address}`, tls: undefined, login };
  const scheme = policy.accept === 'both' ? policy.advertise : 'https';
  // Fall back to the member's own certificate, which passes the handshake but maps to no user.
  const side = existsSync(join(directory, 'client', 'tls.crt')) ? 'client' : 'server';
  return { endpoint: `${scheme}://${address}`, tls: secretFiles(join(directory, side)), login };
}

/** @throws UsageError if there is no valid policy */
export function policyIn(directory: string): TlsPolicy {
  try {
    return readTlsPolicies(directory)[0];
  } catch (error) {
    const reason = messageOf(error);
    throw new UsageError(
      `cannot read the TLS policy in ${directory} (from ${TLS_DIR_VARIABLE}): ${reason}. Set --endpoints and the certificate flags, or unset the variable`,
    );
  }
}
