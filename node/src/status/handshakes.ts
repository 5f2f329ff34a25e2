// Failed TLS handshakes. Such a member is running, so it must not be taken for a lost one.
import { codeOf, messageOf } from '../base/index.ts';
import type { Finding } from './finding.ts';
import type { Observation } from './observation.ts';

/** The codes of OpenSSL's verification errors and alerts, and of Node.js's host name check. */
const TLS_CODE = /CERT|^UNABLE_TO_|^INVALID_(CA|PURPOSE)$|^ERR_SSL_|^EPROTO$/;
const ADVICE =
  'the member is running, and needs no restore. Check the scheme in --endpoints, and use certificates that the cluster trusts (--cacert, --cert, --key). ' +
  'On Kubernetes, `kubectl binnacle status` shows what the reconciler is waiting for; see docs/tasks/certificates.md';

/** Why a request failed, if the TLS handshake was the reason. */
export function handshakeErrorOf(error: unknown): string | undefined {
  if (!TLS_CODE.test(codeOf(error) ?? '')) return undefined;
  const message = messageOf(error);
  const reason = /SSL routines:[^:]*:([^:]+)/.exec(message)?.[1] ?? message.split(/[;\n]/)[0];
  return /alert/.test(message)
    ? `the member rejected the connection or the client certificate (${reason})`
    : reason;
}

export function handshakeFindings({ endpoints }: Observation): Finding[] {
  const failed = endpoints.filter((one) => one.status === undefined && one.handshakeError);
  return [...Map.groupBy(failed, (one) => one.handshakeError)].map(([reason, group]) => ({
    severity: 'critical',
    what: `the TLS handshake with ${group.map(({ endpoint }) => endpoint).join(', ')} failed: ${reason}`,
    advice: ADVICE,
  }));
}
