// Findings about broken links between running members, which clients do not notice.
import { samplesIn } from '../client/metrics-text.ts';
import type { Finding } from './finding.ts';
import type { Observation } from './observation.ts';

export const brokenLinksIn = (metrics: string): { from: string; to: string }[] =>
  samplesIn(metrics, 'binnacle_peer_link_broken').map(({ labels: { from = '', to = '' } }) => ({
    from,
    to,
  }));

/** Every member reports every link, so duplicates are removed. */
export function linkFindings({ endpoints }: Observation): Finding[] {
  const findings = endpoints
    .flatMap(({ brokenLinks = [] }) => brokenLinks)
    .map(({ from, to }): Finding => ({
      severity: 'warning',
      what: `the link from ${from} to ${to} is broken: ${to} receives nothing on its connections to the peer port of ${from}. Messages take another path`,
      advice: `check firewalls, routes and certificates between the two, and search the log of ${to} for "failed to connect to peer"; do not stop a member until the link works`,
    }));
  return [...new Map(findings.map((one) => [one.what, one])).values()];
}
