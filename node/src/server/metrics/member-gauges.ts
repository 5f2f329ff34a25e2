// Gauges and counters that are read from the member's own state at scrape time (etcd:
// server/etcdserver/metrics.go, server/storage/mvcc/metrics.go).
import { NO_MEMBER } from '../../base/index.ts';
import { AlarmType } from '../../wire/gen/rpc.ts';
import type { Bootstrapped } from '../member/member-deps.ts';
import type { Member } from '../member/member.ts';

export type MemberGauge = readonly [name: string, help: string, read: () => number];

export function raftGauges(member: Member): MemberGauge[] {
  return [
    [
      'etcd_server_has_leader',
      'Whether or not a leader exists. 1 is existence, 0 is not.',
      () => Number(member.leader !== NO_MEMBER),
    ],
    [
      'etcd_server_is_leader',
      'Whether or not this member is a leader. 1 if is, 0 otherwise.',
      () => Number(member.isLeader),
    ],
    [
      'binnacle_disk_slow',
      'Whether syncing the Raft log has taken 100 ms or more for several seconds.',
      () => Number(member.disk.isSlow),
    ],
    [
      'binnacle_disk_stalled',
      'Whether a sync of the Raft log has been in progress for more than 5 seconds.',
      () => Number(member.disk.isStalled),
    ],
    [
      'etcd_server_is_learner',
      'Whether or not this member is a learner. 1 if is, 0 otherwise.',
      () => Number(member.membership.isLocalLearner),
    ],
    [
      'etcd_server_proposals_committed_total',
      'The total number of consensus proposals committed.',
      () => member.raft().commitIndex,
    ],
    [
      'etcd_server_proposals_applied_total',
      'The total number of consensus proposals applied.',
      () => member.raft().appliedIndex,
    ],
    [
      'etcd_server_proposals_pending',
      'The current number of pending proposals to commit.',
      () => member.waiters.size,
    ],
    [
      'etcd_server_snapshot_apply_in_progress_total',
      '1 if the server is applying the incoming snapshot. 0 if none.',
      () => Number(member.snapshots.isInstalling),
    ],
  ];
}

export function raftCounters(member: Member): MemberGauge[] {
  return [
    [
      'etcd_server_leader_changes_seen_total',
      'The number of leader changes seen.',
      () => member.leadership.changes,
    ],
    [
      'etcd_server_proposals_failed_total',
      'The total number of failed proposals seen.',
      () => member.waiters.failed,
    ],
    [
      'etcd_server_heartbeat_send_failures_total',
      'The total number of leader heartbeat send failures (likely overloaded from slow disk).',
      () => member.lateHeartbeats,
    ],
    [
      'binnacle_slow_disk_leader_transfers_total',
      'The number of times that this member transferred leadership because its disk was slow.',
      () => member.slowLeader.transfers,
    ],
    [
      'etcd_server_read_indexes_failed_total',
      'The total number of failed read indexes seen.',
      () => member.reads.failed,
    ],
    [
      'etcd_server_slow_read_indexes_total',
      "The total number of pending read indexes not in sync with leader's or timed out read index requests.",
      () => member.reads.slow,
    ],
    [
      'etcd_server_learner_promote_successes',
      'The total number of successful learner promotions while this member is leader.',
      () => member.reconfiguration.promotions,
    ],
  ];
}

export function storeCounters({ state, hub }: Member): MemberGauge[] {
  return [
    [
      'etcd_mvcc_put_total',
      'Total number of puts seen by this member.',
      () => state.store.totals.puts,
    ],
    [
      'etcd_mvcc_delete_total',
      'Total number of deletes seen by this member.',
      () => state.store.totals.deletes,
    ],
    [
      'etcd_mvcc_range_total',
      'Total number of ranges seen by this member.',
      () => state.store.totals.ranges,
    ],
    [
      'etcd_mvcc_txn_total',
      'Total number of txns seen by this member.',
      () => state.store.totals.txns,
    ],
    [
      'etcd_debugging_mvcc_events_total',
      'Total number of events sent by this member.',
      () => hub.sentEvents,
    ],
    [
      'etcd_debugging_mvcc_db_compaction_keys_total',
      'Total number of db keys compacted.',
      () => state.store.times.compactedRevisions,
    ],
    [
      'etcd_debugging_lease_granted_total',
      'The total number of granted leases.',
      () => state.lessor.grantedLeases,
    ],
    [
      'etcd_debugging_lease_revoked_total',
      'The total number of revoked leases.',
      () => state.lessor.revokedLeases,
    ],
    [
      'etcd_debugging_lease_renewed_total',
      'The number of renewed leases seen by the leader.',
      () => state.lessor.renewals,
    ],
    [
      'etcd_debugging_server_lease_expired_total',
      'The total number of expired leases.',
      () => state.lessor.expiredLeases,
    ],
    [
      'etcd_server_slow_apply_total',
      'The total number of slow apply requests (likely overloaded from slow disk).',
      () => state.slowApplies,
    ],
  ];
}

export function databaseGauges({ state }: Member): MemberGauge[] {
  return [
    [
      'etcd_server_quota_backend_bytes',
      'Current backend storage quota size in bytes.',
      () => state.quota.limitBytes,
    ],
    [
      'etcd_mvcc_db_total_size_in_bytes',
      'Total size of the underlying database physically allocated in bytes.',
      () => state.backend.sizeBytes,
    ],
    [
      'etcd_mvcc_db_total_size_in_use_in_bytes',
      'Total size of the underlying database logically in use in bytes.',
      () => state.backend.sizeInUseBytes,
    ],
    [
      'etcd_mvcc_db_open_read_transactions',
      'The number of currently open read transactions',
      () => state.backend.openReads,
    ],
    [
      'etcd_disk_defrag_inflight',
      'Whether or not defrag is active on the member. 1 means active, 0 means not.',
      () => Number(state.backend.isDefragmenting),
    ],
    [
      'binnacle_index_checkpoint_size_bytes',
      'The size of the index checkpoint. If it is 0, the next start reads the whole database.',
      () => state.backend.checkpoint?.sizeBytes ?? 0,
    ],
  ];
}

export function checkpointCounters({ state }: Member): MemberGauge[] {
  const totals = () => state.backend.checkpoint?.options.totals;
  return [
    [
      'binnacle_index_checkpoint_loads_total',
      '1 if this process loaded its index from the checkpoint instead of reading the whole database.',
      () => totals()?.loaded ?? 0,
    ],
    [
      'binnacle_index_checkpoint_writes_total',
      'The number of times the index checkpoint was written in full.',
      () => totals()?.written ?? 0,
    ],
    [
      'binnacle_index_checkpoint_discards_total',
      'The number of index checkpoints that were stale, were damaged or could not be written.',
      () => totals()?.discarded ?? 0,
    ],
  ];
}

export function storeGauges({ state, hub }: Member): MemberGauge[] {
  return [
    [
      'etcd_debugging_mvcc_db_compaction_last',
      'The unix time of the last db compaction. Resets to 0 on start.',
      () => Math.floor(state.store.times.lastCompactionMs / 1000),
    ],
    [
      'etcd_debugging_mvcc_total_put_size_in_bytes',
      'The total size of put kv pairs seen by this member.',
      () => state.store.totals.putBytes,
    ],
    ['etcd_debugging_mvcc_keys_total', 'Total number of keys.', () => state.store.keysTotal],
    [
      'etcd_debugging_mvcc_current_revision',
      'The current revision of store.',
      () => state.store.revision,
    ],
    [
      'etcd_debugging_mvcc_compact_revision',
      'The revision of the last compaction in store.',
      () => state.store.compactRevision,
    ],
    ['etcd_debugging_mvcc_watcher_total', 'Total number of watchers.', () => hub.watcherCount],
    [
      'etcd_debugging_mvcc_slow_watcher_total',
      'Total number of unsynced slow watchers.',
      () => hub.slowWatcherCount,
    ],
    [
      'etcd_debugging_mvcc_watch_stream_total',
      'Total number of watch streams.',
      () => hub.streamCount,
    ],
    [
      'binnacle_nospace_alarm',
      'Whether a NOSPACE alarm is active, so that the cluster rejects writes. 1 if it is, 0 otherwise.',
      () => Number(state.alarms.has(AlarmType.NOSPACE)),
    ],
    [
      'binnacle_corrupt_alarm',
      'Whether a CORRUPT alarm is active because members hold different data. 1 if it is, 0 otherwise.',
      () => Number(state.alarms.has(AlarmType.CORRUPT)),
    ],
    ['etcd_debugging_lease_total', 'Number of leases.', () => state.lessor.leaseCount],
    [
      'etcd_debugging_auth_revision',
      'The current revision of auth store.',
      () => state.auth.revision,
    ],
  ];
}

export function memoryGauges({ memory: { budget } }: Member): MemberGauge[] {
  return [
    [
      'binnacle_memory_usage_ratio',
      'Memory needed for keys, revisions and leases, as a fraction of what they may use. At 1, writes that add keys are rejected.',
      () => budget.newKeyUsage(0),
    ],
    [
      'binnacle_memory_heap_limit_bytes',
      'Size limit of the JavaScript heap in bytes.',
      () => budget.limits.heapBytes,
    ],
    [
      'binnacle_memory_limit_bytes',
      "Memory limit of the container in bytes, or the machine's memory if there is none.",
      () => budget.limits.totalBytes,
    ],
  ];
}

export function memoryCounters({ memory }: Member): MemberGauge[] {
  return [
    [
      'binnacle_memory_rejected_requests_total',
      'Total number of requests rejected because the member had too little memory for them.',
      () => memory.rejectedRequests,
    ],
  ];
}

export function diskGauges({ wal }: Bootstrapped): MemberGauge[] {
  return [
    [
      'etcd_disk_wal_write_bytes_total',
      'Total number of bytes written in WAL.',
      () => wal.writtenBytes,
    ],
  ];
}
