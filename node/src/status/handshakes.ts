// Failed TLS handshakes. Such a member is running, so it must not be taken for a lost one.
import type { Finding } from './finding.ts';
import type { Observation } from './observation.ts';

const ADVICE =
  'the member is running, and needs no restore. Check the scheme in --endpoints, and use certificates that the cluster trusts (--cacert, --cert, --key). ' +
  'On Kubernetes, `kubectl binnacle status` shows what the reconciler is waiting for; see docs/tasks/certificates.md';

export function handshakeFindings({ endpoints }: Observation): Finding[] {
  const failed = endpoints.filter((one) => one.status === undefined && one.handshakeError);
  return [...Map.groupBy(failed, (one) => one.handshakeError)].map(([reason, group]) => ({
    severity: 'critical',
    what: `the TLS handshake with ${group.map(({ endpoint }) => endpoint).join(', ')} failed: ${reason}`,
    advice: ADVICE,
  }));
}
