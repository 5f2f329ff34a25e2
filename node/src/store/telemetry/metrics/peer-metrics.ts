// Peer connection metrics, with etcd's names.
import { Counter, Gauge, Histogram, type Registry } from 'prom-client';
import {
  Distribution,
  exponentialBounds,
  formatId,
  type MemberId,
} from '../../../foundation/base/index.ts';
import type { PeerMetrics, SnapshotOutcome } from '../../peer/index.ts';
import { registerCounterVec, registerHistogram } from './register.ts';

/** @param local returns this member's ID, which is not known yet when the metrics are created */
export function peerMetrics(registry: Registry, local: () => string): PeerMetrics {
  const registers = [registry];
  const counter = (name: string, help: string, ...labelNames: string[]) =>
    new Counter({ name, help, labelNames, registers });
  const sentFailures = counter(
    'etcd_network_peer_sent_failures_total',
    'Errors while sending to each peer.',
    'To',
  );
  const receivedFailures = counter(
    'etcd_network_peer_received_failures_total',
    'Errors while receiving from each peer.',
    'From',
  );
  const disconnected = counter(
    'etcd_network_disconnected_peers_total',
    'Times that this member lost contact with each peer.',
    'Local',
    'Remote',
  );
  const active = new Gauge({
    name: 'etcd_network_active_peers',
    help: '1 for each peer that this member is in contact with.',
    labelNames: ['Local', 'Remote'],
    registers,
  });
  const roundTrip = new Histogram({
    name: 'etcd_network_peer_round_trip_time_seconds',
    help: 'Time for a peer to respond to a probe.',
    labelNames: ['To'],
    buckets: exponentialBounds(0.0001, 16),
    registers,
  });
  return {
    sentBytes: bytesByMember(
      registry,
      'etcd_network_peer_sent_bytes_total',
      'Outgoing Raft traffic to each peer, in bytes.',
      'To',
    ),
    receivedBytes: bytesByMember(
      registry,
      'etcd_network_peer_received_bytes_total',
      'Incoming Raft traffic from each peer, in bytes.',
      'From',
    ),
    sentFailure: (id) => sentFailures.inc({ To: formatId(id) }),
    receivedFailure: (from) => receivedFailures.inc({ From: from }),
    roundTripSeconds: (id, seconds) => roundTrip.observe({ To: formatId(id) }, seconds),
    peerActive: (id, isActive) => {
      const labels = { Local: local(), Remote: formatId(id) };
      active.set(labels, Number(isActive));
      if (!isActive) disconnected.inc(labels);
    },
    snapshotSend: snapshotMetrics(registry, 'send', 'To'),
    snapshotReceive: snapshotMetrics(registry, 'receive', 'From'),
  };
}

/** Uses plain counters, because it is called for every peer message. */
function bytesByMember(
  registry: Registry,
  name: string,
  help: string,
  label: string,
): (id: MemberId, bytes: number) => void {
  const totals = new Map<MemberId, number>();
  registerCounterVec(registry, name, help, [label], () =>
    [...totals].map(([id, bytes]) => [{ [label]: formatId(id) }, bytes]),
  );
  return (id, bytes) => void totals.set(id, (totals.get(id) ?? 0) + bytes);
}

function snapshotMetrics(
  registry: Registry,
  way: 'send' | 'receive',
  label: 'To' | 'From',
): (id: MemberId, outcome: SnapshotOutcome, seconds: number) => void {
  const prefix = `etcd_network_snapshot_${way}`;
  const common = { labelNames: [label], registers: [registry] };
  const inflights = new Gauge({
    name: `${prefix}_inflights_total`,
    help: `Database snapshot ${way}s in progress.`,
    ...common,
  });
  const successes = new Counter({
    name: `${prefix}_success`,
    help: `Database snapshot ${way}s that completed.`,
    ...common,
  });
  const failures = new Counter({
    name: `${prefix}_failures`,
    help: `Database snapshot ${way}s that failed.`,
    ...common,
  });
  const seconds = new Map<string, Distribution>();
  registerHistogram(
    registry,
    `${prefix}_total_duration_seconds`,
    `Time to ${way} a database snapshot.`,
    [label],
    () => [...seconds].map(([id, each]) => ({ ...each, labels: { [label]: id } })),
  );
  return (id, outcome, tookSeconds) => {
    const member = formatId(id);
    const labels = { [label]: member };
    inflights.inc(labels, outcome === 'started' ? 1 : -1);
    if (outcome === 'failure') failures.inc(labels);
    if (outcome !== 'success') return;
    successes.inc(labels);
    const taken = seconds.getOrInsertComputed(
      member,
      () => new Distribution(exponentialBounds(0.1, 10)),
    );
    taken.observe(tookSeconds);
  };
}
