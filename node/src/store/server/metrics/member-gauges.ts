// Gauges and counters that are read from the member's own state at scrape time.
import { AlarmType } from '../../../foundation/wire/gen/rpc.ts';
import type { Bootstrapped } from '../member/member-deps.ts';
import { STALL_MS } from '../member/disk-monitor.ts';
import type { Member } from '../member/member.ts';

export type MemberGauge = readonly [name: string, help: string, read: () => number];

export function raftGauges(member: Member): MemberGauge[] {
  return [
    [
      'etcd_server_has_leader',
      '1 if this member knows a leader under which entries are committed, otherwise 0.',
      () => Number(member.progress.canCommit),
    ],
    [
      'binnacle_server_advancing',
      '0 while this member does not store or receive the entries that the cluster commits, or cannot forward large writes, otherwise 1.',
      () => Number(member.progress.isAdvancing),
    ],
    [
      'binnacle_server_quorum_margin',
      'How many more voting members can fail, counting only those that advance. Negative if they are no quorum. The leader knows best.',
      () => member.progress.margin,
    ],
    [
      'etcd_server_is_leader',
      '1 on the leader, and 0 on other members.',
      () => Number(member.isLeader),
    ],
    [
      'binnacle_server_is_preferred_leader',
      '1 on a member that is preferred as the leader, unless its disk is slow. Otherwise 0.',
      () => Number(member.preferredLeader.isAnnounced),
    ],
    [
      'binnacle_disk_slow',
      'Whether syncing the Raft log has taken 100 ms or more for several seconds.',
      () => Number(member.disk.isSlow),
    ],
    [
      'binnacle_disk_stalled',
      'Whether a sync of the Raft log has been in progress for more than 5 seconds, or a commit of the database for more than 10.',
      () => Number(member.progress.diskStalledMs >= STALL_MS),
    ],
    [
      'etcd_server_is_learner',
      '1 on a learner, and 0 on a voting member.',
      () => Number(member.membership.isLocalLearner),
    ],
    [
      'etcd_server_proposals_committed_total',
      'Index of the last log entry that this member knows to be committed.',
      () => member.raft().commitIndex,
    ],
    [
      'etcd_server_proposals_applied_total',
      'Index of the last log entry that this member has applied.',
      () => member.raft().appliedIndex,
    ],
    [
      'etcd_server_proposals_pending',
      'Proposals of this member that are waiting for their result.',
      () => member.waiters.size,
    ],
    [
      'etcd_server_snapshot_apply_in_progress_total',
      '1 while this member installs a snapshot from the leader, otherwise 0.',
      () => Number(member.snapshots.isInstalling),
    ],
    [
      'binnacle_server_snapshot_not_stored',
      "1 after this member has failed to store the leader's snapshot, until it stores one or needs none. Otherwise 0.",
      () => Number(member.snapshots.receiver.failure !== undefined),
    ],
  ];
}

export function raftCounters(member: Member): MemberGauge[] {
  return [
    [
      'etcd_server_leader_changes_seen_total',
      'Times that this member has learned of a new leader.',
      () => member.leadership.changes,
    ],
    [
      'etcd_server_proposals_failed_total',
      'Proposals of this member that ended without a result.',
      () => member.waiters.failed,
    ],
    [
      'etcd_server_heartbeat_send_failures_total',
      'Heartbeats that this member sent late as leader.',
      () => member.loop.lateHeartbeats,
    ],
    [
      'binnacle_slow_disk_leader_transfers_total',
      'The number of times that this member transferred leadership because its disk was slow.',
      () => member.slowLeader.transfers,
    ],
    [
      'binnacle_server_preferred_leader_transfers_total',
      'The number of times that this member transferred leadership because it is not preferred.',
      () => member.preferredLeader.transfers,
    ],
    [
      'etcd_server_read_indexes_failed_total',
      'Attempts to confirm a linearizable read that failed.',
      () => member.reads.failed,
    ],
    [
      'etcd_server_slow_read_indexes_total',
      'Confirmations of linearizable reads that arrived late or timed out.',
      () => member.reads.slow,
    ],
    [
      'etcd_server_learner_promote_successes',
      'Learners that this member promoted as leader.',
      () => member.reconfiguration.promotions,
    ],
  ];
}

export function storeCounters({ state, hub, timekeeper }: Member): MemberGauge[] {
  return [
    ['etcd_mvcc_put_total', 'Keys written to the local store.', () => state.store.totals.puts],
    [
      'etcd_mvcc_delete_total',
      'Keys deleted from the local store.',
      () => state.store.totals.deletes,
    ],
    ['etcd_mvcc_range_total', 'Range reads from the local store.', () => state.store.totals.ranges],
    [
      'etcd_debugging_mvcc_range_total',
      'The name of etcd_mvcc_range_total in etcd 3.5, which Zabbix reads.',
      () => state.store.totals.ranges,
    ],
    ['etcd_debugging_store_expires_total', 'Expired v2 keys. Always 0, as in etcd 3.7.', () => 0],
    [
      'etcd_mvcc_txn_total',
      'Transactions that changed the local store.',
      () => state.store.totals.txns,
    ],
    ['etcd_debugging_mvcc_events_total', 'Events delivered to watchers.', () => hub.sentEvents],
    [
      'etcd_debugging_mvcc_db_compaction_keys_total',
      'Revisions that compaction has removed from the database.',
      () => state.store.times.compactedRevisions,
    ],
    [
      'etcd_debugging_lease_granted_total',
      'Lease grants that this member has applied.',
      () => timekeeper.totals.granted,
    ],
    [
      'etcd_debugging_lease_revoked_total',
      'Lease revocations that this member has applied, including expiries.',
      () => timekeeper.totals.revoked,
    ],
    [
      'etcd_debugging_lease_renewed_total',
      'Lease renewals that this member served as leader.',
      () => timekeeper.totals.renewed,
    ],
    [
      'etcd_debugging_server_lease_expired_total',
      'Leases that this member revoked as leader because their TTL ran out.',
      () => timekeeper.totals.expired,
    ],
    [
      'etcd_server_slow_apply_total',
      'Requests that took longer to apply than the warning threshold.',
      () => state.slowApplies,
    ],
  ];
}

export function databaseGauges({ state }: Member): MemberGauge[] {
  return [
    [
      'etcd_server_quota_backend_bytes',
      'Database size at which the NOSPACE alarm is raised, in bytes.',
      () => state.quota.limitBytes,
    ],
    [
      'etcd_mvcc_db_total_size_in_bytes',
      'Size of the database including its free pages, in bytes. The quota applies to it.',
      () => state.backend.sizeBytes,
    ],
    [
      'etcd_mvcc_db_total_size_in_use_in_bytes',
      'Size of the database without its free pages, in bytes.',
      () => state.backend.sizeInUseBytes,
    ],
    [
      'etcd_mvcc_db_open_read_transactions',
      'Readers that hold a point-in-time view of the database.',
      () => state.backend.openReads,
    ],
    [
      'etcd_disk_defrag_inflight',
      '1 while the database is being defragmented, otherwise 0.',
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
      'When the latest compaction finished, as Unix time. 0 if none has since startup.',
      () => Math.floor(state.store.times.lastCompactionMs / 1000),
    ],
    [
      'etcd_debugging_mvcc_total_put_size_in_bytes',
      'Size of all records that puts have stored, in bytes.',
      () => state.store.totals.putBytes,
    ],
    [
      'etcd_debugging_mvcc_keys_total',
      'Keys that exist at the latest revision.',
      () => state.store.keysTotal,
    ],
    [
      'etcd_debugging_mvcc_current_revision',
      'Latest revision in the local store.',
      () => state.store.revision,
    ],
    [
      'etcd_debugging_mvcc_compact_revision',
      'Revision up to which history has been compacted.',
      () => state.store.compactRevision,
    ],
    [
      'etcd_debugging_mvcc_watcher_total',
      'Watchers that this member serves.',
      () => hub.watcherCount,
    ],
    [
      'etcd_debugging_mvcc_slow_watcher_total',
      'Watchers that have not caught up with the latest revision.',
      () => hub.slowWatcherCount,
    ],
    [
      'etcd_debugging_mvcc_pending_events_total',
      'Events in the responses that block slow watch streams. Later events are not queued, and do not count.',
      () => hub.pendingEvents,
    ],
    [
      'etcd_debugging_mvcc_watch_stream_total',
      'Open Watch calls. Each can carry many watchers.',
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
    ['etcd_debugging_lease_total', 'Number of leases.', () => state.leaseTable.leaseCount],
    [
      'etcd_debugging_auth_revision',
      'Auth revision, which increases with each change to users, roles or permissions.',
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
      'Data appended to the write-ahead log, in bytes.',
      () => wal.writtenBytes,
    ],
  ];
}
