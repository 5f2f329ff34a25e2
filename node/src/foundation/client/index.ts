// The typed client for Binnacle and etcd.
export { EtcdError, GrpcStatus, isEtcdError, StatusError, type ErrorCode } from '../base/errors.ts';
export { ArchiveClient, type ArchiveStatus } from './archive.ts';
export { AuthClient, type Access, type RolePermission } from './auth.ts';
export { Client } from './client.ts';
export { ClusterClient, type Member, type MemberAddResult, type MembersResult } from './cluster.ts';
export { optionsFromDirectory, optionsFromEnvironment } from './environment.ts';
export { LeaseLostError, LockLostError, WatchCompactedError } from './errors.ts';
export { json, prefixEnd, type Bytes, type KeySelector } from './keys.ts';
export { KvClient, type GetAllOptions } from './kv.ts';
export { Lease, LeaseClient, type GrantResult, type TimeToLiveResult } from './lease.ts';
export {
  Election,
  Mutex,
  NotLeaderError,
  Session,
  type HeldLock,
  type Leadership,
  type LockGuard,
  type SessionOptions,
} from './locks/index.ts';
export {
  MaintenanceClient,
  type Alarm,
  type AlarmKind,
  type AlarmsResult,
  type HashResult,
  type MemberCallOptions,
  type SnapshotOptions,
  type StatusResult,
} from './maintenance.ts';
export type { CallOptions, ClientOptions, Login, TlsOptions, TlsPem } from './options.ts';
export type { DeleteOptions, GetOptions, LeaseRef, PutOptions, RangeOptions } from './requests.ts';
export {
  KeyValue,
  type DeleteResult,
  type Header,
  type PutResult,
  type RangeResult,
} from './results.ts';
export { compare, op, Txn, type Op, type OpResults, type Relation, type TxnResult } from './txn.ts';
export {
  UsageClient,
  type ClientUsage,
  type PrefixUsage,
  type UsageOptions,
  type UsageResult,
} from './usage.ts';
export {
  Watch,
  type WatchEvent,
  type WatchListener,
  type WatchOptions,
  type WatchResponse,
} from './watch.ts';
export { Mirror, type MirrorChange, type MirrorEvents, type MirrorOptions } from './mirror.ts';
export { InvalidValueError, type Schema } from './schema.ts';
export { UnknownOutcomeError } from './refusals.ts';
export { ConditionFailedError, Transaction } from './transaction.ts';
