// The metrics of faults that the member works around.
import type { Registry } from 'prom-client';
import { formatId, type MemberId } from '../../../foundation/base/index.ts';
import { registerCounter, registerGauge, registerGaugeVec } from '../../telemetry/index.ts';
import type { Router } from '../../peer/index.ts';
import type { Member } from '../member/member.ts';
import type { Failover } from '../ports/failover.ts';

export function registerRoutingMetrics(
  registry: Registry,
  { member, router, failover }: { member: Member; router: Router; failover: Failover },
): void {
  const nameOf = (id: MemberId): string => member.membership.get(id)?.name || formatId(id);
  const seriesOf = (links: readonly { from: MemberId; to: MemberId }[]) =>
    links.map(({ from, to }): [Record<'from' | 'to', string>, number] => [
      { from: nameOf(from), to: nameOf(to) },
      1,
    ]);
  registerGaugeVec(
    registry,
    'binnacle_peer_link_broken',
    '1 for each pair of running members in which `to` receives nothing on its connections to the peer port of `from`, or no large packets. Every member reports all links.',
    ['from', 'to'],
    () => seriesOf(router.brokenLinks()),
  );
  registerGaugeVec(
    registry,
    'binnacle_peer_link_drops_large_packets',
    '1 for each broken link that still carries small packets, as after an MTU mismatch.',
    ['from', 'to'],
    () => seriesOf(router.brokenLinks().filter((link) => link.dropsLargePackets)),
  );
  registerCounter(
    registry,
    'binnacle_peer_relayed_messages_total',
    'Number of messages that this member has forwarded between other members.',
    () => router.relayedMessages,
  );
  registerGauge(
    registry,
    'binnacle_server_redirecting_clients',
    'Whether this member cannot serve, and rejects requests so that clients use another member.',
    () => Number(failover.reason !== undefined),
  );
}
