// Findings about handshakes between members that fail because of a certificate.
import type { Finding } from './finding.ts';
import { nameOf } from './names.ts';
import type { Observation } from './observation.ts';
import { quorumServes } from './views.ts';

const ADVICE =
  'correct the peer certificate, which members reload automatically, also without a quorum. Until then, do not restart or remove a member; no data is lost. ' +
  'On Kubernetes, `kubectl binnacle status` names the Secret; see docs/tasks/certificate-issuers.md';

export function peerCertificateFindings(seen: Observation): Finding[] {
  const failures = seen.endpoints.flatMap((one) =>
    (one.report?.certificateErrors ?? []).map((failure) => ({
      ...failure,
      dialer: nameOf(one, seen.members),
    })),
  );
  return [...Map.groupBy(failures, ({ url }) => url)].map(([url, group]): Finding => {
    const dialers = [...new Set(group.map(({ dialer }) => dialer))].sort().join(', ');
    const errors = [...new Set(group.map(({ error }) => error))].join('; ');
    return {
      // Connections that were opened with an earlier certificate keep the cluster working.
      severity: quorumServes(seen) ? 'warning' : 'critical',
      what: `a peer certificate is rejected, so ${dialers} cannot open a connection to ${url}: ${errors}`,
      advice: ADVICE,
    };
  });
}

export const hasCertificateError = ({ endpoints }: Observation, urls: readonly string[]): boolean =>
  endpoints.some(({ report }) => report?.certificateErrors?.some(({ url }) => urls.includes(url)));
