import { createHistogram } from 'node:perf_hooks';
import { expect, test } from 'vitest';
import { Metrics } from './metrics.ts';
import { takeLagSeconds } from '../../telemetry/metrics/process-metrics.ts';

test('bytes sent to and received from each member are summed under its hexadecimal ID', async () => {
  const metrics = new Metrics();
  const { peer } = metrics;
  peer.sentBytes?.(0x8e9e05c52164694dn, 300);
  peer.sentBytes?.(0x8e9e05c52164694dn, 45);
  peer.sentBytes?.(0x1n, 7);
  peer.receivedBytes?.(0x1n, 9);
  for (let scrape = 0; scrape < 2; scrape++) {
    const lines = (await metrics.text())
      .split('\n')
      .filter((line) => /^etcd_network_peer.*bytes/.test(line));
    expect(lines.sort()).toEqual([
      'etcd_network_peer_received_bytes_total{From="1"} 9',
      'etcd_network_peer_sent_bytes_total{To="1"} 7',
      'etcd_network_peer_sent_bytes_total{To="8e9e05c52164694d"} 345',
    ]);
  }
});

test('snapshot transfers are counted while in flight, then by outcome', async () => {
  const metrics = new Metrics();
  const { snapshotSend, snapshotReceive, peerActive, receivedFailure } = metrics.peer;
  for (const outcome of ['started', 'failure', 'started', 'success', 'started'] as const)
    snapshotSend?.(0xan, outcome, 0.3);
  snapshotReceive?.(0xbn, 'started', 0);
  for (const isActive of [true, false, true]) peerActive?.(0xan, isActive);
  receivedFailure?.('10.0.0.1');
  const lines = (await metrics.text()).split('\n').filter((line) => !line.startsWith('#'));
  expect(lines).toEqual(
    expect.arrayContaining([
      'etcd_network_snapshot_send_inflights_total{To="a"} 1',
      'etcd_network_snapshot_send_success{To="a"} 1',
      'etcd_network_snapshot_send_failures{To="a"} 1',
      'etcd_network_snapshot_send_total_duration_seconds_bucket{To="a",le="0.2"} 0',
      'etcd_network_snapshot_send_total_duration_seconds_bucket{To="a",le="0.4"} 1',
      'etcd_network_snapshot_receive_inflights_total{From="b"} 1',
      'etcd_network_active_peers{Local="",Remote="a"} 1',
      'etcd_network_disconnected_peers_total{Local="",Remote="a"} 1',
      'etcd_network_peer_received_failures_total{From="10.0.0.1"} 1',
    ]),
  );
});

test('WAL syncs are counted in etcd’s cumulative buckets', async () => {
  const metrics = new Metrics();
  for (const seconds of [0.0005, 0.001, 0.003, 20]) metrics.walSyncSeconds.observe(seconds);
  const name = 'etcd_disk_wal_fsync_duration_seconds';
  const text = await metrics.text();
  const at = (le: string): string | undefined =>
    new RegExp(`^${name}_bucket\\{le="${le.replace('+', '\\+')}"\\} (.*)$`, 'm').exec(text)?.[1];
  expect(['0.001', '0.002', '0.004', '8.192', '+Inf'].map(at)).toEqual(['2', '2', '3', '3', '4']);
  expect(text).toContain(`# TYPE ${name} histogram`);
  expect(text).toContain(`${name}_sum 20.0045`);
  expect(text).toContain(`${name}_count 4`);
});

test('event-loop lag excludes the sampling interval, and starts again after each scrape', () => {
  const intervals = createHistogram();
  intervals.record(250e6);
  expect(takeLagSeconds(intervals)).toBeCloseTo(0);
  intervals.record(1_050e6);
  expect(takeLagSeconds(intervals)).toBeCloseTo(0.8);
  expect(takeLagSeconds(intervals)).toBe(0);
});

// A lower bound, which a busy machine cannot break.
test('a blocked thread shows event-loop lag', async () => {
  const metrics = new Metrics();
  const lagMs = async (): Promise<number> => {
    const text = await metrics.text();
    return 1e3 * Number(/^nodejs_eventloop_lag_max_seconds (.*)$/m.exec(text)?.[1]);
  };
  const idle = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));
  await idle(600);
  const until = Date.now() + 800;
  while (Date.now() < until);
  await idle(100);
  expect(await lagMs()).toBeGreaterThan(400);
});
