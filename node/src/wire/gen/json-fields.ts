// Generated from proto/*.proto by proto/generate.ts. Do not edit.
import type { JsonField } from '../json/shape.ts';

/** The fields of each message of a service, in the order in which they are declared. */
export const JSON_FIELDS: Readonly<Record<string, readonly JsonField[]>> = {
  'authpb.Permission': [
    { number: 1, name: 'permType', kind: 'enum', type: 'authpb.Permission.Type' },
    { number: 2, name: 'key', kind: 'bytes' },
    { number: 3, name: 'range_end', kind: 'bytes' },
  ],
  'authpb.UserAddOptions': [
    { number: 1, name: 'no_password', kind: 'bool' },
  ],
  'binnacle.ArchiveReportRequest': [
    { number: 1, name: 'timeline', kind: 'string' },
    { number: 2, name: 'archived_index', kind: 'uint64' },
    { number: 3, name: 'archived_ms', kind: 'uint64' },
    { number: 4, name: 'hold_ms', kind: 'uint64' },
    { number: 5, name: 'error', kind: 'string' },
    { number: 6, name: 'wants_timestamp', kind: 'bool' },
  ],
  'binnacle.ArchiveReportResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
    { number: 2, name: 'timestamp', kind: 'message', type: 'raftpb.Entry' },
    { number: 3, name: 'previous_timeline', kind: 'string' },
  ],
  'binnacle.ArchiveStatusRequest': [],
  'binnacle.ArchiveStatusResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
    { number: 2, name: 'timeline', kind: 'string' },
    { number: 3, name: 'is_expired', kind: 'bool' },
    { number: 4, name: 'archived_index', kind: 'uint64' },
    { number: 5, name: 'archived_ms', kind: 'uint64' },
    { number: 6, name: 'lag_ms', kind: 'uint64' },
    { number: 7, name: 'since_report_ms', kind: 'uint64' },
    { number: 8, name: 'retained_bytes', kind: 'uint64' },
    { number: 9, name: 'error', kind: 'string' },
  ],
  'binnacle.ClientUse': [
    { number: 1, name: 'user', kind: 'string' },
    { number: 2, name: 'certificate', kind: 'string' },
    { number: 3, name: 'address', kind: 'string' },
    { number: 4, name: 'requests', kind: 'uint64' },
    { number: 5, name: 'received_bytes', kind: 'uint64' },
    { number: 6, name: 'sent_bytes', kind: 'uint64' },
    { number: 7, name: 'cpu_micros', kind: 'uint64' },
    { number: 8, name: 'held_bytes', kind: 'uint64' },
    { number: 9, name: 'watchers', kind: 'uint64' },
  ],
  'binnacle.MigrationMember': [
    { number: 1, name: 'ID', kind: 'uint64' },
    { number: 2, name: 'name', kind: 'string' },
    { number: 3, name: 'version', kind: 'string' },
    { number: 4, name: 'keeps_cluster_version', kind: 'bool' },
    { number: 5, name: 'peer_urls', kind: 'string', repeated: true },
  ],
  'binnacle.MigrationRequest': [],
  'binnacle.MigrationResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
    { number: 2, name: 'cluster_version', kind: 'string' },
    { number: 3, name: 'final_version', kind: 'string' },
    { number: 4, name: 'downgrade_version', kind: 'string' },
    { number: 5, name: 'members', kind: 'message', type: 'binnacle.MigrationMember', repeated: true },
  ],
  'binnacle.PrefixUse': [
    { number: 1, name: 'prefix', kind: 'bytes' },
    { number: 2, name: 'keys', kind: 'uint64' },
    { number: 3, name: 'live_bytes', kind: 'uint64' },
    { number: 4, name: 'history_bytes', kind: 'uint64' },
    { number: 5, name: 'writes', kind: 'uint64' },
    { number: 6, name: 'reads', kind: 'uint64' },
    { number: 7, name: 'watchers', kind: 'uint64' },
    { number: 8, name: 'events', kind: 'uint64' },
    { number: 9, name: 'lease_renewals', kind: 'uint64' },
  ],
  'binnacle.ReadLogRequest': [
    { number: 1, name: 'from_index', kind: 'uint64' },
    { number: 2, name: 'max_bytes', kind: 'uint64' },
  ],
  'binnacle.ReadLogResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
    { number: 2, name: 'entries', kind: 'message', type: 'raftpb.Entry', repeated: true },
    { number: 3, name: 'applied_index', kind: 'uint64' },
    { number: 4, name: 'is_leader', kind: 'bool' },
  ],
  'binnacle.UsageRequest': [
    { number: 1, name: 'limit', kind: 'uint32' },
  ],
  'binnacle.UsageResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
    { number: 2, name: 'counted_ms', kind: 'uint64' },
    { number: 3, name: 'depth', kind: 'uint32' },
    { number: 4, name: 'prefixes', kind: 'message', type: 'binnacle.PrefixUse', repeated: true },
    { number: 5, name: 'other', kind: 'message', type: 'binnacle.PrefixUse' },
    { number: 6, name: 'clients', kind: 'message', type: 'binnacle.ClientUse', repeated: true },
    { number: 7, name: 'other_clients', kind: 'message', type: 'binnacle.ClientUse' },
  ],
  'etcdserverpb.AlarmMember': [
    { number: 1, name: 'memberID', kind: 'uint64' },
    { number: 2, name: 'alarm', kind: 'enum', type: 'etcdserverpb.AlarmType' },
  ],
  'etcdserverpb.AlarmRequest': [
    { number: 1, name: 'action', kind: 'enum', type: 'etcdserverpb.AlarmRequest.AlarmAction' },
    { number: 2, name: 'memberID', kind: 'uint64' },
    { number: 3, name: 'alarm', kind: 'enum', type: 'etcdserverpb.AlarmType' },
  ],
  'etcdserverpb.AlarmResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
    { number: 2, name: 'alarms', kind: 'message', type: 'etcdserverpb.AlarmMember', repeated: true },
  ],
  'etcdserverpb.AuthDisableRequest': [],
  'etcdserverpb.AuthDisableResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
  ],
  'etcdserverpb.AuthEnableRequest': [],
  'etcdserverpb.AuthEnableResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
  ],
  'etcdserverpb.AuthRoleAddRequest': [
    { number: 1, name: 'name', kind: 'string' },
  ],
  'etcdserverpb.AuthRoleAddResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
  ],
  'etcdserverpb.AuthRoleDeleteRequest': [
    { number: 1, name: 'role', kind: 'string' },
  ],
  'etcdserverpb.AuthRoleDeleteResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
  ],
  'etcdserverpb.AuthRoleGetRequest': [
    { number: 1, name: 'role', kind: 'string' },
  ],
  'etcdserverpb.AuthRoleGetResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
    { number: 2, name: 'perm', kind: 'message', type: 'authpb.Permission', repeated: true },
  ],
  'etcdserverpb.AuthRoleGrantPermissionRequest': [
    { number: 1, name: 'name', kind: 'string' },
    { number: 2, name: 'perm', kind: 'message', type: 'authpb.Permission' },
  ],
  'etcdserverpb.AuthRoleGrantPermissionResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
  ],
  'etcdserverpb.AuthRoleListRequest': [],
  'etcdserverpb.AuthRoleListResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
    { number: 2, name: 'roles', kind: 'string', repeated: true },
  ],
  'etcdserverpb.AuthRoleRevokePermissionRequest': [
    { number: 1, name: 'role', kind: 'string' },
    { number: 2, name: 'key', kind: 'bytes' },
    { number: 3, name: 'range_end', kind: 'bytes' },
  ],
  'etcdserverpb.AuthRoleRevokePermissionResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
  ],
  'etcdserverpb.AuthStatusRequest': [],
  'etcdserverpb.AuthStatusResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
    { number: 2, name: 'enabled', kind: 'bool' },
    { number: 3, name: 'authRevision', kind: 'uint64' },
  ],
  'etcdserverpb.AuthUserAddRequest': [
    { number: 1, name: 'name', kind: 'string' },
    { number: 2, name: 'password', kind: 'string' },
    { number: 3, name: 'options', kind: 'message', type: 'authpb.UserAddOptions' },
    { number: 4, name: 'hashedPassword', kind: 'string' },
  ],
  'etcdserverpb.AuthUserAddResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
  ],
  'etcdserverpb.AuthUserChangePasswordRequest': [
    { number: 1, name: 'name', kind: 'string' },
    { number: 2, name: 'password', kind: 'string' },
    { number: 3, name: 'hashedPassword', kind: 'string' },
  ],
  'etcdserverpb.AuthUserChangePasswordResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
  ],
  'etcdserverpb.AuthUserDeleteRequest': [
    { number: 1, name: 'name', kind: 'string' },
  ],
  'etcdserverpb.AuthUserDeleteResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
  ],
  'etcdserverpb.AuthUserGetRequest': [
    { number: 1, name: 'name', kind: 'string' },
  ],
  'etcdserverpb.AuthUserGetResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
    { number: 2, name: 'roles', kind: 'string', repeated: true },
  ],
  'etcdserverpb.AuthUserGrantRoleRequest': [
    { number: 1, name: 'user', kind: 'string' },
    { number: 2, name: 'role', kind: 'string' },
  ],
  'etcdserverpb.AuthUserGrantRoleResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
  ],
  'etcdserverpb.AuthUserListRequest': [],
  'etcdserverpb.AuthUserListResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
    { number: 2, name: 'users', kind: 'string', repeated: true },
  ],
  'etcdserverpb.AuthUserRevokeRoleRequest': [
    { number: 1, name: 'name', kind: 'string' },
    { number: 2, name: 'role', kind: 'string' },
  ],
  'etcdserverpb.AuthUserRevokeRoleResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
  ],
  'etcdserverpb.AuthenticateRequest': [
    { number: 1, name: 'name', kind: 'string' },
    { number: 2, name: 'password', kind: 'string' },
  ],
  'etcdserverpb.AuthenticateResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
    { number: 2, name: 'token', kind: 'string' },
  ],
  'etcdserverpb.CompactionRequest': [
    { number: 1, name: 'revision', kind: 'int64' },
    { number: 2, name: 'physical', kind: 'bool' },
  ],
  'etcdserverpb.CompactionResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
  ],
  'etcdserverpb.Compare': [
    { number: 1, name: 'result', kind: 'enum', type: 'etcdserverpb.Compare.CompareResult' },
    { number: 2, name: 'target', kind: 'enum', type: 'etcdserverpb.Compare.CompareTarget' },
    { number: 3, name: 'key', kind: 'bytes' },
    { number: 4, name: 'version', kind: 'int64', oneof: 'target_union' },
    { number: 5, name: 'create_revision', kind: 'int64', oneof: 'target_union' },
    { number: 6, name: 'mod_revision', kind: 'int64', oneof: 'target_union' },
    { number: 7, name: 'value', kind: 'bytes', oneof: 'target_union' },
    { number: 8, name: 'lease', kind: 'int64', oneof: 'target_union' },
    { number: 64, name: 'range_end', kind: 'bytes' },
  ],
  'etcdserverpb.DefragmentRequest': [],
  'etcdserverpb.DefragmentResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
  ],
  'etcdserverpb.DeleteRangeRequest': [
    { number: 1, name: 'key', kind: 'bytes' },
    { number: 2, name: 'range_end', kind: 'bytes' },
    { number: 3, name: 'prev_kv', kind: 'bool' },
  ],
  'etcdserverpb.DeleteRangeResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
    { number: 2, name: 'deleted', kind: 'int64' },
    { number: 3, name: 'prev_kvs', kind: 'message', type: 'mvccpb.KeyValue', repeated: true },
  ],
  'etcdserverpb.DowngradeInfo': [
    { number: 1, name: 'enabled', kind: 'bool' },
    { number: 2, name: 'targetVersion', kind: 'string' },
  ],
  'etcdserverpb.DowngradeRequest': [
    { number: 1, name: 'action', kind: 'enum', type: 'etcdserverpb.DowngradeRequest.DowngradeAction' },
    { number: 2, name: 'version', kind: 'string' },
  ],
  'etcdserverpb.DowngradeResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
    { number: 2, name: 'version', kind: 'string' },
  ],
  'etcdserverpb.HashKVRequest': [
    { number: 1, name: 'revision', kind: 'int64' },
  ],
  'etcdserverpb.HashKVResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
    { number: 2, name: 'hash', kind: 'uint32' },
    { number: 3, name: 'compact_revision', kind: 'int64' },
    { number: 4, name: 'hash_revision', kind: 'int64' },
  ],
  'etcdserverpb.HashRequest': [],
  'etcdserverpb.HashResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
    { number: 2, name: 'hash', kind: 'uint32' },
  ],
  'etcdserverpb.LeaseGrantRequest': [
    { number: 1, name: 'TTL', kind: 'int64' },
    { number: 2, name: 'ID', kind: 'int64' },
  ],
  'etcdserverpb.LeaseGrantResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
    { number: 2, name: 'ID', kind: 'int64' },
    { number: 3, name: 'TTL', kind: 'int64' },
    { number: 4, name: 'error', kind: 'string' },
  ],
  'etcdserverpb.LeaseKeepAliveRequest': [
    { number: 1, name: 'ID', kind: 'int64' },
  ],
  'etcdserverpb.LeaseKeepAliveResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
    { number: 2, name: 'ID', kind: 'int64' },
    { number: 3, name: 'TTL', kind: 'int64' },
  ],
  'etcdserverpb.LeaseLeasesRequest': [],
  'etcdserverpb.LeaseLeasesResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
    { number: 2, name: 'leases', kind: 'message', type: 'etcdserverpb.LeaseStatus', repeated: true },
  ],
  'etcdserverpb.LeaseRevokeRequest': [
    { number: 1, name: 'ID', kind: 'int64' },
  ],
  'etcdserverpb.LeaseRevokeResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
  ],
  'etcdserverpb.LeaseStatus': [
    { number: 1, name: 'ID', kind: 'int64' },
  ],
  'etcdserverpb.LeaseTimeToLiveRequest': [
    { number: 1, name: 'ID', kind: 'int64' },
    { number: 2, name: 'keys', kind: 'bool' },
  ],
  'etcdserverpb.LeaseTimeToLiveResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
    { number: 2, name: 'ID', kind: 'int64' },
    { number: 3, name: 'TTL', kind: 'int64' },
    { number: 4, name: 'grantedTTL', kind: 'int64' },
    { number: 5, name: 'keys', kind: 'bytes', repeated: true },
  ],
  'etcdserverpb.Member': [
    { number: 1, name: 'ID', kind: 'uint64' },
    { number: 2, name: 'name', kind: 'string' },
    { number: 3, name: 'peerURLs', kind: 'string', repeated: true },
    { number: 4, name: 'clientURLs', kind: 'string', repeated: true },
    { number: 5, name: 'isLearner', kind: 'bool' },
  ],
  'etcdserverpb.MemberAddRequest': [
    { number: 1, name: 'peerURLs', kind: 'string', repeated: true },
    { number: 2, name: 'isLearner', kind: 'bool' },
  ],
  'etcdserverpb.MemberAddResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
    { number: 2, name: 'member', kind: 'message', type: 'etcdserverpb.Member' },
    { number: 3, name: 'members', kind: 'message', type: 'etcdserverpb.Member', repeated: true },
  ],
  'etcdserverpb.MemberListRequest': [
    { number: 1, name: 'linearizable', kind: 'bool' },
  ],
  'etcdserverpb.MemberListResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
    { number: 2, name: 'members', kind: 'message', type: 'etcdserverpb.Member', repeated: true },
  ],
  'etcdserverpb.MemberPromoteRequest': [
    { number: 1, name: 'ID', kind: 'uint64' },
  ],
  'etcdserverpb.MemberPromoteResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
    { number: 2, name: 'members', kind: 'message', type: 'etcdserverpb.Member', repeated: true },
  ],
  'etcdserverpb.MemberRemoveRequest': [
    { number: 1, name: 'ID', kind: 'uint64' },
  ],
  'etcdserverpb.MemberRemoveResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
    { number: 2, name: 'members', kind: 'message', type: 'etcdserverpb.Member', repeated: true },
  ],
  'etcdserverpb.MemberUpdateRequest': [
    { number: 1, name: 'ID', kind: 'uint64' },
    { number: 2, name: 'peerURLs', kind: 'string', repeated: true },
  ],
  'etcdserverpb.MemberUpdateResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
    { number: 2, name: 'members', kind: 'message', type: 'etcdserverpb.Member', repeated: true },
  ],
  'etcdserverpb.MoveLeaderRequest': [
    { number: 1, name: 'targetID', kind: 'uint64' },
  ],
  'etcdserverpb.MoveLeaderResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
  ],
  'etcdserverpb.PutRequest': [
    { number: 1, name: 'key', kind: 'bytes' },
    { number: 2, name: 'value', kind: 'bytes' },
    { number: 3, name: 'lease', kind: 'int64' },
    { number: 4, name: 'prev_kv', kind: 'bool' },
    { number: 5, name: 'ignore_value', kind: 'bool' },
    { number: 6, name: 'ignore_lease', kind: 'bool' },
  ],
  'etcdserverpb.PutResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
    { number: 2, name: 'prev_kv', kind: 'message', type: 'mvccpb.KeyValue' },
  ],
  'etcdserverpb.RangeRequest': [
    { number: 1, name: 'key', kind: 'bytes' },
    { number: 2, name: 'range_end', kind: 'bytes' },
    { number: 3, name: 'limit', kind: 'int64' },
    { number: 4, name: 'revision', kind: 'int64' },
    { number: 5, name: 'sort_order', kind: 'enum', type: 'etcdserverpb.RangeRequest.SortOrder' },
    { number: 6, name: 'sort_target', kind: 'enum', type: 'etcdserverpb.RangeRequest.SortTarget' },
    { number: 7, name: 'serializable', kind: 'bool' },
    { number: 8, name: 'keys_only', kind: 'bool' },
    { number: 9, name: 'count_only', kind: 'bool' },
    { number: 10, name: 'min_mod_revision', kind: 'int64' },
    { number: 11, name: 'max_mod_revision', kind: 'int64' },
    { number: 12, name: 'min_create_revision', kind: 'int64' },
    { number: 13, name: 'max_create_revision', kind: 'int64' },
  ],
  'etcdserverpb.RangeResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
    { number: 2, name: 'kvs', kind: 'message', type: 'mvccpb.KeyValue', repeated: true },
    { number: 3, name: 'more', kind: 'bool' },
    { number: 4, name: 'count', kind: 'int64' },
  ],
  'etcdserverpb.RangeStreamResponse': [
    { number: 1, name: 'range_response', kind: 'message', type: 'etcdserverpb.RangeResponse' },
  ],
  'etcdserverpb.RequestOp': [
    { number: 1, name: 'request_range', kind: 'message', type: 'etcdserverpb.RangeRequest', oneof: 'request' },
    { number: 2, name: 'request_put', kind: 'message', type: 'etcdserverpb.PutRequest', oneof: 'request' },
    { number: 3, name: 'request_delete_range', kind: 'message', type: 'etcdserverpb.DeleteRangeRequest', oneof: 'request' },
    { number: 4, name: 'request_txn', kind: 'message', type: 'etcdserverpb.TxnRequest', oneof: 'request' },
  ],
  'etcdserverpb.ResponseHeader': [
    { number: 1, name: 'cluster_id', kind: 'uint64' },
    { number: 2, name: 'member_id', kind: 'uint64' },
    { number: 3, name: 'revision', kind: 'int64' },
    { number: 4, name: 'raft_term', kind: 'uint64' },
  ],
  'etcdserverpb.ResponseOp': [
    { number: 1, name: 'response_range', kind: 'message', type: 'etcdserverpb.RangeResponse', oneof: 'response' },
    { number: 2, name: 'response_put', kind: 'message', type: 'etcdserverpb.PutResponse', oneof: 'response' },
    { number: 3, name: 'response_delete_range', kind: 'message', type: 'etcdserverpb.DeleteRangeResponse', oneof: 'response' },
    { number: 4, name: 'response_txn', kind: 'message', type: 'etcdserverpb.TxnResponse', oneof: 'response' },
  ],
  'etcdserverpb.SnapshotRequest': [],
  'etcdserverpb.SnapshotResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
    { number: 2, name: 'remaining_bytes', kind: 'uint64' },
    { number: 3, name: 'blob', kind: 'bytes' },
    { number: 4, name: 'version', kind: 'string' },
  ],
  'etcdserverpb.StatusRequest': [],
  'etcdserverpb.StatusResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
    { number: 2, name: 'version', kind: 'string' },
    { number: 3, name: 'dbSize', kind: 'int64' },
    { number: 4, name: 'leader', kind: 'uint64' },
    { number: 5, name: 'raftIndex', kind: 'uint64' },
    { number: 6, name: 'raftTerm', kind: 'uint64' },
    { number: 7, name: 'raftAppliedIndex', kind: 'uint64' },
    { number: 8, name: 'errors', kind: 'string', repeated: true },
    { number: 9, name: 'dbSizeInUse', kind: 'int64' },
    { number: 10, name: 'isLearner', kind: 'bool' },
    { number: 11, name: 'storageVersion', kind: 'string' },
    { number: 12, name: 'dbSizeQuota', kind: 'int64' },
    { number: 13, name: 'downgradeInfo', kind: 'message', type: 'etcdserverpb.DowngradeInfo' },
  ],
  'etcdserverpb.TxnRequest': [
    { number: 1, name: 'compare', kind: 'message', type: 'etcdserverpb.Compare', repeated: true },
    { number: 2, name: 'success', kind: 'message', type: 'etcdserverpb.RequestOp', repeated: true },
    { number: 3, name: 'failure', kind: 'message', type: 'etcdserverpb.RequestOp', repeated: true },
  ],
  'etcdserverpb.TxnResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
    { number: 2, name: 'succeeded', kind: 'bool' },
    { number: 3, name: 'responses', kind: 'message', type: 'etcdserverpb.ResponseOp', repeated: true },
  ],
  'etcdserverpb.WatchCancelRequest': [
    { number: 1, name: 'watch_id', kind: 'int64' },
  ],
  'etcdserverpb.WatchCreateRequest': [
    { number: 1, name: 'key', kind: 'bytes' },
    { number: 2, name: 'range_end', kind: 'bytes' },
    { number: 3, name: 'start_revision', kind: 'int64' },
    { number: 4, name: 'progress_notify', kind: 'bool' },
    { number: 5, name: 'filters', kind: 'enum', type: 'etcdserverpb.WatchCreateRequest.FilterType', repeated: true },
    { number: 6, name: 'prev_kv', kind: 'bool' },
    { number: 7, name: 'watch_id', kind: 'int64' },
    { number: 8, name: 'fragment', kind: 'bool' },
  ],
  'etcdserverpb.WatchProgressRequest': [],
  'etcdserverpb.WatchRequest': [
    { number: 1, name: 'create_request', kind: 'message', type: 'etcdserverpb.WatchCreateRequest', oneof: 'request_union' },
    { number: 2, name: 'cancel_request', kind: 'message', type: 'etcdserverpb.WatchCancelRequest', oneof: 'request_union' },
    { number: 3, name: 'progress_request', kind: 'message', type: 'etcdserverpb.WatchProgressRequest', oneof: 'request_union' },
  ],
  'etcdserverpb.WatchResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
    { number: 2, name: 'watch_id', kind: 'int64' },
    { number: 3, name: 'created', kind: 'bool' },
    { number: 4, name: 'canceled', kind: 'bool' },
    { number: 5, name: 'compact_revision', kind: 'int64' },
    { number: 6, name: 'cancel_reason', kind: 'string' },
    { number: 7, name: 'fragment', kind: 'bool' },
    { number: 11, name: 'events', kind: 'message', type: 'mvccpb.Event', repeated: true },
  ],
  'grpc.health.v1.HealthCheckRequest': [
    { number: 1, name: 'service', kind: 'string' },
  ],
  'grpc.health.v1.HealthCheckResponse': [
    { number: 1, name: 'status', kind: 'enum', type: 'grpc.health.v1.HealthCheckResponse.ServingStatus' },
  ],
  'grpc.health.v1.HealthListRequest': [],
  'grpc.health.v1.HealthListResponse': [
    { number: 1, name: 'statuses', kind: 'message', type: 'grpc.health.v1.HealthListResponse.StatusesEntry', repeated: true },
  ],
  'grpc.health.v1.HealthListResponse.StatusesEntry': [
    { number: 1, name: 'key', kind: 'string' },
    { number: 2, name: 'value', kind: 'message', type: 'grpc.health.v1.HealthCheckResponse' },
  ],
  'mvccpb.Event': [
    { number: 1, name: 'type', kind: 'enum', type: 'mvccpb.Event.EventType' },
    { number: 2, name: 'kv', kind: 'message', type: 'mvccpb.KeyValue' },
    { number: 3, name: 'prev_kv', kind: 'message', type: 'mvccpb.KeyValue' },
  ],
  'mvccpb.KeyValue': [
    { number: 1, name: 'key', kind: 'bytes' },
    { number: 2, name: 'create_revision', kind: 'int64' },
    { number: 3, name: 'mod_revision', kind: 'int64' },
    { number: 4, name: 'version', kind: 'int64' },
    { number: 5, name: 'value', kind: 'bytes' },
    { number: 6, name: 'lease', kind: 'int64' },
  ],
  'raftpb.Entry': [
    { number: 2, name: 'Term', kind: 'uint64' },
    { number: 3, name: 'Index', kind: 'uint64' },
    { number: 1, name: 'Type', kind: 'enum', type: 'raftpb.EntryType' },
    { number: 4, name: 'Data', kind: 'bytes' },
  ],
  'v3electionpb.CampaignRequest': [
    { number: 1, name: 'name', kind: 'bytes' },
    { number: 2, name: 'lease', kind: 'int64' },
    { number: 3, name: 'value', kind: 'bytes' },
  ],
  'v3electionpb.CampaignResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
    { number: 2, name: 'leader', kind: 'message', type: 'v3electionpb.LeaderKey' },
  ],
  'v3electionpb.LeaderKey': [
    { number: 1, name: 'name', kind: 'bytes' },
    { number: 2, name: 'key', kind: 'bytes' },
    { number: 3, name: 'rev', kind: 'int64' },
    { number: 4, name: 'lease', kind: 'int64' },
  ],
  'v3electionpb.LeaderRequest': [
    { number: 1, name: 'name', kind: 'bytes' },
  ],
  'v3electionpb.LeaderResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
    { number: 2, name: 'kv', kind: 'message', type: 'mvccpb.KeyValue' },
  ],
  'v3electionpb.ProclaimRequest': [
    { number: 1, name: 'leader', kind: 'message', type: 'v3electionpb.LeaderKey' },
    { number: 2, name: 'value', kind: 'bytes' },
  ],
  'v3electionpb.ProclaimResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
  ],
  'v3electionpb.ResignRequest': [
    { number: 1, name: 'leader', kind: 'message', type: 'v3electionpb.LeaderKey' },
  ],
  'v3electionpb.ResignResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
  ],
  'v3lockpb.LockRequest': [
    { number: 1, name: 'name', kind: 'bytes' },
    { number: 2, name: 'lease', kind: 'int64' },
  ],
  'v3lockpb.LockResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
    { number: 2, name: 'key', kind: 'bytes' },
  ],
  'v3lockpb.UnlockRequest': [
    { number: 1, name: 'key', kind: 'bytes' },
  ],
  'v3lockpb.UnlockResponse': [
    { number: 1, name: 'header', kind: 'message', type: 'etcdserverpb.ResponseHeader' },
  ],
};

export const ENUMS: Readonly<Record<string, Readonly<Record<string, number>>>> = {
  'authpb.Permission.Type': { READ: 0, WRITE: 1, READWRITE: 2 },
  'etcdserverpb.AlarmRequest.AlarmAction': { GET: 0, ACTIVATE: 1, DEACTIVATE: 2 },
  'etcdserverpb.AlarmType': { NONE: 0, NOSPACE: 1, CORRUPT: 2 },
  'etcdserverpb.Compare.CompareResult': { EQUAL: 0, GREATER: 1, LESS: 2, NOT_EQUAL: 3 },
  'etcdserverpb.Compare.CompareTarget': { VERSION: 0, CREATE: 1, MOD: 2, VALUE: 3, LEASE: 4 },
  'etcdserverpb.DowngradeRequest.DowngradeAction': { VALIDATE: 0, ENABLE: 1, CANCEL: 2 },
  'etcdserverpb.RangeRequest.SortOrder': { NONE: 0, ASCEND: 1, DESCEND: 2 },
  'etcdserverpb.RangeRequest.SortTarget': { KEY: 0, VERSION: 1, CREATE: 2, MOD: 3, VALUE: 4 },
  'etcdserverpb.WatchCreateRequest.FilterType': { NOPUT: 0, NODELETE: 1 },
  'grpc.health.v1.HealthCheckResponse.ServingStatus': { UNKNOWN: 0, SERVING: 1, NOT_SERVING: 2, SERVICE_UNKNOWN: 3 },
  'mvccpb.Event.EventType': { PUT: 0, DELETE: 1 },
  'raftpb.EntryType': { EntryNormal: 0, EntryConfChange: 1, EntryConfChangeV2: 2 },
};

/** The messages that a method takes and gives, by its path. */
export const METHOD_MESSAGES: Readonly<Record<string, readonly [request: string, response: string]>> = {
  '/binnacle.Archive/ReadLog': ['binnacle.ReadLogRequest', 'binnacle.ReadLogResponse'],
  '/binnacle.Archive/Report': ['binnacle.ArchiveReportRequest', 'binnacle.ArchiveReportResponse'],
  '/binnacle.Archive/Status': ['binnacle.ArchiveStatusRequest', 'binnacle.ArchiveStatusResponse'],
  '/grpc.health.v1.Health/Check': ['grpc.health.v1.HealthCheckRequest', 'grpc.health.v1.HealthCheckResponse'],
  '/grpc.health.v1.Health/List': ['grpc.health.v1.HealthListRequest', 'grpc.health.v1.HealthListResponse'],
  '/grpc.health.v1.Health/Watch': ['grpc.health.v1.HealthCheckRequest', 'grpc.health.v1.HealthCheckResponse'],
  '/binnacle.Migration/Status': ['binnacle.MigrationRequest', 'binnacle.MigrationResponse'],
  '/binnacle.Migration/Finalize': ['binnacle.MigrationRequest', 'binnacle.MigrationResponse'],
  '/etcdserverpb.KV/Range': ['etcdserverpb.RangeRequest', 'etcdserverpb.RangeResponse'],
  '/etcdserverpb.KV/RangeStream': ['etcdserverpb.RangeRequest', 'etcdserverpb.RangeStreamResponse'],
  '/etcdserverpb.KV/Put': ['etcdserverpb.PutRequest', 'etcdserverpb.PutResponse'],
  '/etcdserverpb.KV/DeleteRange': ['etcdserverpb.DeleteRangeRequest', 'etcdserverpb.DeleteRangeResponse'],
  '/etcdserverpb.KV/Txn': ['etcdserverpb.TxnRequest', 'etcdserverpb.TxnResponse'],
  '/etcdserverpb.KV/Compact': ['etcdserverpb.CompactionRequest', 'etcdserverpb.CompactionResponse'],
  '/etcdserverpb.Watch/Watch': ['etcdserverpb.WatchRequest', 'etcdserverpb.WatchResponse'],
  '/etcdserverpb.Lease/LeaseGrant': ['etcdserverpb.LeaseGrantRequest', 'etcdserverpb.LeaseGrantResponse'],
  '/etcdserverpb.Lease/LeaseRevoke': ['etcdserverpb.LeaseRevokeRequest', 'etcdserverpb.LeaseRevokeResponse'],
  '/etcdserverpb.Lease/LeaseKeepAlive': ['etcdserverpb.LeaseKeepAliveRequest', 'etcdserverpb.LeaseKeepAliveResponse'],
  '/etcdserverpb.Lease/LeaseTimeToLive': ['etcdserverpb.LeaseTimeToLiveRequest', 'etcdserverpb.LeaseTimeToLiveResponse'],
  '/etcdserverpb.Lease/LeaseLeases': ['etcdserverpb.LeaseLeasesRequest', 'etcdserverpb.LeaseLeasesResponse'],
  '/etcdserverpb.Cluster/MemberAdd': ['etcdserverpb.MemberAddRequest', 'etcdserverpb.MemberAddResponse'],
  '/etcdserverpb.Cluster/MemberRemove': ['etcdserverpb.MemberRemoveRequest', 'etcdserverpb.MemberRemoveResponse'],
  '/etcdserverpb.Cluster/MemberUpdate': ['etcdserverpb.MemberUpdateRequest', 'etcdserverpb.MemberUpdateResponse'],
  '/etcdserverpb.Cluster/MemberList': ['etcdserverpb.MemberListRequest', 'etcdserverpb.MemberListResponse'],
  '/etcdserverpb.Cluster/MemberPromote': ['etcdserverpb.MemberPromoteRequest', 'etcdserverpb.MemberPromoteResponse'],
  '/etcdserverpb.Maintenance/Alarm': ['etcdserverpb.AlarmRequest', 'etcdserverpb.AlarmResponse'],
  '/etcdserverpb.Maintenance/Status': ['etcdserverpb.StatusRequest', 'etcdserverpb.StatusResponse'],
  '/etcdserverpb.Maintenance/Defragment': ['etcdserverpb.DefragmentRequest', 'etcdserverpb.DefragmentResponse'],
  '/etcdserverpb.Maintenance/Hash': ['etcdserverpb.HashRequest', 'etcdserverpb.HashResponse'],
  '/etcdserverpb.Maintenance/HashKV': ['etcdserverpb.HashKVRequest', 'etcdserverpb.HashKVResponse'],
  '/etcdserverpb.Maintenance/Snapshot': ['etcdserverpb.SnapshotRequest', 'etcdserverpb.SnapshotResponse'],
  '/etcdserverpb.Maintenance/MoveLeader': ['etcdserverpb.MoveLeaderRequest', 'etcdserverpb.MoveLeaderResponse'],
  '/etcdserverpb.Maintenance/Downgrade': ['etcdserverpb.DowngradeRequest', 'etcdserverpb.DowngradeResponse'],
  '/etcdserverpb.Auth/AuthEnable': ['etcdserverpb.AuthEnableRequest', 'etcdserverpb.AuthEnableResponse'],
  '/etcdserverpb.Auth/AuthDisable': ['etcdserverpb.AuthDisableRequest', 'etcdserverpb.AuthDisableResponse'],
  '/etcdserverpb.Auth/AuthStatus': ['etcdserverpb.AuthStatusRequest', 'etcdserverpb.AuthStatusResponse'],
  '/etcdserverpb.Auth/Authenticate': ['etcdserverpb.AuthenticateRequest', 'etcdserverpb.AuthenticateResponse'],
  '/etcdserverpb.Auth/UserAdd': ['etcdserverpb.AuthUserAddRequest', 'etcdserverpb.AuthUserAddResponse'],
  '/etcdserverpb.Auth/UserGet': ['etcdserverpb.AuthUserGetRequest', 'etcdserverpb.AuthUserGetResponse'],
  '/etcdserverpb.Auth/UserList': ['etcdserverpb.AuthUserListRequest', 'etcdserverpb.AuthUserListResponse'],
  '/etcdserverpb.Auth/UserDelete': ['etcdserverpb.AuthUserDeleteRequest', 'etcdserverpb.AuthUserDeleteResponse'],
  '/etcdserverpb.Auth/UserChangePassword': ['etcdserverpb.AuthUserChangePasswordRequest', 'etcdserverpb.AuthUserChangePasswordResponse'],
  '/etcdserverpb.Auth/UserGrantRole': ['etcdserverpb.AuthUserGrantRoleRequest', 'etcdserverpb.AuthUserGrantRoleResponse'],
  '/etcdserverpb.Auth/UserRevokeRole': ['etcdserverpb.AuthUserRevokeRoleRequest', 'etcdserverpb.AuthUserRevokeRoleResponse'],
  '/etcdserverpb.Auth/RoleAdd': ['etcdserverpb.AuthRoleAddRequest', 'etcdserverpb.AuthRoleAddResponse'],
  '/etcdserverpb.Auth/RoleGet': ['etcdserverpb.AuthRoleGetRequest', 'etcdserverpb.AuthRoleGetResponse'],
  '/etcdserverpb.Auth/RoleList': ['etcdserverpb.AuthRoleListRequest', 'etcdserverpb.AuthRoleListResponse'],
  '/etcdserverpb.Auth/RoleDelete': ['etcdserverpb.AuthRoleDeleteRequest', 'etcdserverpb.AuthRoleDeleteResponse'],
  '/etcdserverpb.Auth/RoleGrantPermission': ['etcdserverpb.AuthRoleGrantPermissionRequest', 'etcdserverpb.AuthRoleGrantPermissionResponse'],
  '/etcdserverpb.Auth/RoleRevokePermission': ['etcdserverpb.AuthRoleRevokePermissionRequest', 'etcdserverpb.AuthRoleRevokePermissionResponse'],
  '/binnacle.Usage/Report': ['binnacle.UsageRequest', 'binnacle.UsageResponse'],
  '/v3electionpb.Election/Campaign': ['v3electionpb.CampaignRequest', 'v3electionpb.CampaignResponse'],
  '/v3electionpb.Election/Proclaim': ['v3electionpb.ProclaimRequest', 'v3electionpb.ProclaimResponse'],
  '/v3electionpb.Election/Leader': ['v3electionpb.LeaderRequest', 'v3electionpb.LeaderResponse'],
  '/v3electionpb.Election/Observe': ['v3electionpb.LeaderRequest', 'v3electionpb.LeaderResponse'],
  '/v3electionpb.Election/Resign': ['v3electionpb.ResignRequest', 'v3electionpb.ResignResponse'],
  '/v3lockpb.Lock/Lock': ['v3lockpb.LockRequest', 'v3lockpb.LockResponse'],
  '/v3lockpb.Lock/Unlock': ['v3lockpb.UnlockRequest', 'v3lockpb.UnlockResponse'],
};
