// The peer metrics that members of one cluster export.
import { afterEach, expect, test } from 'vitest';
import { formatId, utf8FromText } from '../../../node/src/foundation/base/index.ts';
import { KVService, MaintenanceService } from '../../../node/src/foundation/wire/gen/rpc.ts';
import { Caller } from '../../support/caller.ts';
import { startCluster, type TestCluster } from '../../support/cluster.ts';
import type { TestMember } from '../../support/member.ts';

/** Keeps so few entries that a lagging member needs a snapshot. */
const FLAGS = ['--snapshot-count', '100', '--snapshot-catchup-entries', '10'];
const PUTS = 300;

let cluster: TestCluster;
let callers: Caller[] = [];
afterEach(async () => {
  for (const caller of callers) caller.close();
  callers = [];
  await cluster.stop();
});

function callerOf(member: TestMember): Caller {
  const caller = new Caller(member.clientUrl, cluster.clientTls);
  callers.push(caller);
  return caller;
}

/** Returns the values of these series, or undefined for missing ones. */
async function valuesOf(
  member: TestMember,
  names: readonly string[],
): Promise<(number | undefined)[]> {
  const lines = (await cluster.get(member, '/metrics')).split('\n');
  return names.map((name) => {
    const line = lines.find((one) => one.startsWith(`${name} `));
    return line === undefined ? undefined : Number(line.slice(name.length));
  });
}

test('a snapshot transfer to a restarted member shows in the metrics of both sides', async () => {
  cluster = await startCluster({ members: 3, flags: FLAGS });
  const ids = new Map<TestMember, string>();
  let leader = cluster.member(0);
  for (const member of cluster.members) {
    const { header, leader: id } = await callerOf(member).unary(MaintenanceService.status);
    ids.set(member, formatId(header?.memberId ?? 0n));
    if (header?.memberId === id) leader = member;
  }
  const away = cluster.members.find((member) => member !== leader) ?? leader;
  const [local = '', remote = ''] = [leader, away].map((member) => ids.get(member));
  const pair = `{Local="${local}",Remote="${remote}"}`;
  expect(
    await valuesOf(leader, [
      `etcd_network_known_peers${pair}`,
      `etcd_network_active_peers${pair}`,
      `etcd_network_disconnected_peers_total${pair}`,
    ]),
  ).toEqual([1, 1, undefined]);

  await away.kill();
  const writer = callerOf(leader);
  for (let i = 0; i < PUTS; i++)
    await writer.unary(KVService.put, { key: utf8FromText(`${i}`), value: utf8FromText('x') });
  const [active, disconnected] = await valuesOf(leader, [
    `etcd_network_active_peers${pair}`,
    `etcd_network_disconnected_peers_total${pair}`,
  ]);
  expect(active).toBe(0);
  expect(disconnected).toBeGreaterThan(0);
  away.start();
  await cluster.untilHealthy();

  const sent = [
    `etcd_network_active_peers${pair}`,
    `etcd_network_snapshot_send_success{To="${remote}"}`,
    `etcd_network_snapshot_send_inflights_total{To="${remote}"}`,
    'etcd_disk_backend_snapshot_duration_seconds_count',
    'etcd_server_slow_read_indexes_total',
    'grpc_server_msg_received_total{grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"}',
    'etcd_server_request_duration_seconds_count{type="Put",success="true"}',
  ];
  await expect.poll(() => valuesOf(leader, sent)).toEqual([1, 1, 0, 1, 0, PUTS, PUTS]);
  const received = [
    `etcd_network_snapshot_receive_success{From="${local}"}`,
    `etcd_network_snapshot_receive_inflights_total{From="${local}"}`,
    'etcd_snap_db_fsync_duration_seconds_count',
    'etcd_snap_db_save_total_duration_seconds_count',
    'etcd_server_snapshot_apply_in_progress_total',
  ];
  expect(await valuesOf(away, received)).toEqual([1, 0, 1, 1, 0]);
});
