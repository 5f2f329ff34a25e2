// Findings about broken links between running members, which clients do not notice.
import { samplesIn } from '../../foundation/client/metrics-text.ts';
import type { Finding } from './finding.ts';
import type { BrokenLink, Observation } from './observation.ts';

export function brokenLinksIn(metrics: string): BrokenLink[] {
  const linksIn = (name: string) =>
    samplesIn(metrics, name).map(({ labels: { from = '', to = '' } }) => ({ from, to }));
  const smallOnly = linksIn('binnacle_peer_link_drops_large_packets');
  return linksIn('binnacle_peer_link_broken').map(({ from, to }) => ({
    from,
    to,
    dropsLargePackets: smallOnly.some((link) => link.from === from && link.to === to),
  }));
}

/** Every member reports every link. A link that drops large packets is also silent at times. */
export function linkFindings({ endpoints }: Observation): Finding[] {
  const links = endpoints.flatMap(({ brokenLinks = [] }) => brokenLinks);
  return [...Map.groupBy(links, ({ from, to }) => `${from} ${to}`).values()].flatMap((reports) => {
    const link = reports.find((one) => one.dropsLargePackets) ?? reports[0];
    return link === undefined ? [] : linkFinding(link);
  });
}

function linkFinding({ from, to, dropsLargePackets }: BrokenLink): Finding {
  const [fault, check] = dropsLargePackets
    ? [
        'drops large packets: heartbeats arrive, but a probe of 10 KiB does not',
        `compare the MTU of both hosts with that of the network between them, and check that ${from} can open new connections to the peer port of ${to}`,
      ]
    : [
        `is broken: ${to} receives nothing on its connections to the peer port of ${from}`,
        `check firewalls, routes and certificates between the two, and search the log of ${to} for "failed to connect to peer"`,
      ];
  return {
    severity: 'warning',
    what: `the link from ${from} to ${to} ${fault}. Messages take another path if there is one`,
    advice: `${check}; do not stop a member until the link works`,
  };
}
