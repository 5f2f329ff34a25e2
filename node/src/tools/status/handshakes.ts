// Failed TLS handshakes. Such a member is running, so it must not be taken for a lost one.
import type { Finding } from './finding.ts';
import type { Observation } from './observation.ts';

const ADVICE =
  'the member is running, and needs no restore. Check the scheme in --endpoints, and use certificates that the cluster trusts (--cacert, --cert, --key). ' +
  'On Kubernetes, `kubectl binnacle status` shows what the reconciler is waiting for; see docs/tasks/certificates.md';

const OWN_ADVICE =
  "the certificate is the cluster's own, so applications are probably rejected too. Revert the last change of the members' flags, such as --client-cert-allowed-hostname, or of their certificates; their log has the reason";

export function handshakeFindings({ endpoints, hasOwnCertificate }: Observation): Finding[] {
  const failed = endpoints.filter((one) => one.status === undefined && one.handshakeError);
  const isAll = failed.length === endpoints.length;
  return [...Map.groupBy(failed, (one) => one.handshakeError)].map(([reason, group]) => {
    const isRejection = hasOwnCertificate === true && reason?.startsWith('the member rejected');
    return {
      severity: 'critical',
      what: `the TLS handshake with ${group.map(({ endpoint }) => endpoint).join(', ')} failed: ${reason}`,
      advice: isRejection ? OWN_ADVICE : ADVICE,
      effect: isRejection && isAll ? 'rejecting' : 'degraded',
    };
  });
}
