// Histograms that the WAL, backend and store record themselves.
import type { Registry } from 'prom-client';
import type { Distribution } from '../../../foundation/base/index.ts';
import type { Bootstrapped } from '../member/member-deps.ts';
import { ifObserved, registerHistogram } from '../../telemetry/index.ts';
import type { Member } from '../member/member.ts';

type MemberHistogram = readonly [name: string, help: string, read: () => Distribution];

export function registerMemberHistograms(
  registry: Registry,
  member: Member,
  boot: Bootstrapped,
): void {
  const all = [...diskHistograms(boot), ...databaseHistograms(member), ...storeHistograms(member)];
  for (const [name, help, read] of all) registerHistogram(registry, name, help, [], () => [read()]);
  registerHistogram(
    registry,
    'etcd_server_apply_duration_seconds',
    'Time to apply a committed request, by operation.',
    ['version', 'op', 'success'],
    () =>
      [...member.state.applyTimes.byOperation].flatMap(([op, { succeeded, failed }]) => [
        ...ifObserved({ version: 'v3', op, success: 'true' }, succeeded),
        ...ifObserved({ version: 'v3', op, success: 'false' }, failed),
      ]),
  );
}

function diskHistograms({ wal, files }: Bootstrapped): MemberHistogram[] {
  return [
    [
      'etcd_disk_wal_write_duration_seconds',
      'Time to write a batch to the write-ahead log, without its sync.',
      () => wal.writeSeconds,
    ],
    [
      'etcd_snap_fsync_duration_seconds',
      'Time to sync a Raft snapshot file.',
      () => files.times.sync,
    ],
    [
      'etcd_snap_db_fsync_duration_seconds',
      'Time to sync a database received from the leader.',
      () => files.times.databaseSync,
    ],
    [
      'etcd_snap_db_save_total_duration_seconds',
      'Time to store a database received from the leader.',
      () => files.times.databaseSave,
    ],
    [
      'etcd_debugging_snap_save_marshalling_duration_seconds',
      'Time to encode a Raft snapshot file.',
      () => files.times.encoding,
    ],
    [
      'etcd_debugging_snap_save_total_duration_seconds',
      'Time to encode, write and sync a Raft snapshot file.',
      () => files.times.save,
    ],
  ];
}

function databaseHistograms({ state }: Member): MemberHistogram[] {
  return [
    [
      'etcd_disk_backend_defrag_duration_seconds',
      'Time to defragment the database.',
      () => state.backend.times.defragmentation,
    ],
    [
      'etcd_disk_backend_snapshot_duration_seconds',
      'Time for which a snapshot of the database was open.',
      () => state.backend.times.snapshot,
    ],
  ];
}

function storeHistograms({ state, timekeeper }: Member): MemberHistogram[] {
  const { times } = state.store;
  return [
    [
      'etcd_mvcc_hash_duration_seconds',
      'Time to hash the whole database for a Hash call.',
      () => times.hashSeconds,
    ],
    [
      'etcd_mvcc_hash_rev_duration_seconds',
      'Time to hash the key history for a HashKV call.',
      () => times.hashByRevisionSeconds,
    ],
    [
      'etcd_debugging_mvcc_db_compaction_total_duration_milliseconds',
      'Time from the start of a compaction to its end, including pauses.',
      () => times.compactionMs,
    ],
    [
      'etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds',
      'Time for which one slice of a compaction delayed requests.',
      () => times.compactionSliceMs,
    ],
    [
      'etcd_debugging_lease_ttl_total',
      'TTL of each granted lease, in seconds.',
      () => timekeeper.grantedTtls,
    ],
  ];
}
