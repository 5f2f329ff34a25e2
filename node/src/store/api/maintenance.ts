// The Maintenance service: status, alarms, hashes, snapshots and defragmentation.
import {
  EtcdError,
  FairQueue,
  SharedBudget,
  freeBytes,
  holderOf,
  resourceShares,
  type Logger,
  type ResponseStream,
} from '../../foundation/base/index.ts';
import {
  AlarmAction,
  AlarmType,
  DefragmentResponse,
  HashResponse,
  MaintenanceService,
  MoveLeaderResponse,
  StatusResponse,
  type AlarmMember,
  type AlarmResponse,
  type SnapshotResponse,
} from '../../foundation/wire/gen/rpc.ts';
import { proposed } from './applied.ts';
import { handleDowngrade } from './downgrade.ts';
import { headerOf, type MemberApi } from './member-api.ts';
import { serverStream, unary, type Registration } from './registration.ts';

const SNAPSHOT_CHUNK_BYTES = 32 * 1024;

/** Notified of defragmentation, so that health checks can report it. */
export interface DefragmentationListener {
  started(): void;
  finished(): void;
}

export function maintenanceService(
  member: MemberApi,
  etcdVersion: string,
  logger: Logger,
  defragmentation: DefragmentationListener,
): Registration[] {
  const { access } = member;
  // Hashing reads the whole database and pauses compaction, which gets a turn after each hash.
  const hashes = new FairQueue(1);
  const downloads = new SharedBudget(resourceShares(member.world.memory).snapshotDownloads);
  return [
    unary(MaintenanceService.alarm, async (request, call) => {
      if (request.action === AlarmAction.GET) await access.requireLogin(call);
      else await access.requireRoot(call);
      return proposed<AlarmResponse>(member, { alarm: request }, call);
    }),
    unary(MaintenanceService.status, async (_request, call) => {
      await access.requireLogin(call);
      return statusOf(member, etcdVersion);
    }),
    unary(MaintenanceService.defragment, async (_request, call) => {
      await access.requireRoot(call);
      logger.info('a client requested defragmentation');
      defragmentation.started();
      try {
        await member.defragment();
      } finally {
        defragmentation.finished();
      }
      logger.info('completed the requested defragmentation');
      return DefragmentResponse.create();
    }),
    unary(MaintenanceService.hash, async (_request, call) => {
      await access.requireRoot(call);
      const hash = await hashes.run(call, () => member.store.hash());
      return HashResponse.create({ header: headerOf(member), hash });
    }),
    unary(MaintenanceService.hashKV, async (request, call) => {
      await access.requireRoot(call);
      const found = await hashes.run(call, () => member.store.hashKv(request.revision));
      const { hash, compactRevision, revision: hashRevision, currentRevision } = found;
      return { header: headerOf(member, currentRevision), hash, compactRevision, hashRevision };
    }),
    serverStream(MaintenanceService.snapshot, async (_request, call, responses) => {
      await access.requireRoot(call);
      await call.backpressure?.reserve(SNAPSHOT_CHUNK_BYTES);
      const send = () => sendSnapshot(member, logger, responses, () => call.canceled);
      const sending = downloads.tryRun(holderOf(call), send);
      if (sending === undefined) throw new EtcdError('RequestTooManyRequests');
      await sending;
    }),
    unary(MaintenanceService.moveLeader, async (request, call) => {
      await access.requireRoot(call);
      if (member.raft().leader !== member.membership.localId) throw new EtcdError('NotLeader');
      await member.moveLeader(request.targetId);
      return MoveLeaderResponse.create();
    }),
    unary(MaintenanceService.downgrade, async (request, call) => {
      await access.requireRoot(call);
      return handleDowngrade(member, request);
    }),
  ];
}

function statusOf(member: MemberApi, etcdVersion: string): StatusResponse {
  const raft = member.raft();
  const stored = member.stored();
  const { downgrade } = member.membership;
  const errors: string[] = [];
  if (raft.leader === 0n) errors.push(new EtcdError('NoLeader').message);
  for (const alarm of stored.alarms.list()) errors.push(alarmText(alarm));
  return {
    header: headerOf(member),
    version: etcdVersion,
    dbSize: stored.sizeBytes,
    leader: raft.leader,
    raftIndex: raft.commitIndex,
    raftTerm: raft.term,
    raftAppliedIndex: raft.appliedIndex,
    errors,
    dbSizeInUse: stored.sizeInUseBytes,
    isLearner: member.membership.isLocalLearner,
    storageVersion: stored.storageVersion,
    dbSizeQuota: Number.isFinite(stored.quota.limitBytes) ? stored.quota.limitBytes : -1,
    downgradeInfo: { enabled: downgrade.enabled, targetVersion: downgrade.targetVersion },
  };
}

/** Formats the alarm as Go does: `memberID:1234 alarm:NOSPACE`. */
function alarmText(alarm: AlarmMember): string {
  const name =
    Object.entries(AlarmType).find(([, value]) => value === alarm.alarm)?.[0] ??
    String(alarm.alarm);
  return `memberID:${alarm.memberId} alarm:${name}`;
}

/** Sends the database in chunks, followed by a final message with its SHA-256. */
async function sendSnapshot(
  member: MemberApi,
  logger: Logger,
  responses: ResponseStream<SnapshotResponse>,
  canceled: () => boolean,
): Promise<void> {
  const version = member.stored().storageVersion;
  const copy = await member.databaseCopy();
  const digest = member.newDigest();
  let remaining = copy.sizeBytes;
  logger.info('snapshot download started', {
    'total-bytes': remaining,
    'storage-version': version,
  });
  try {
    for await (const bytes of copy.read()) {
      digest.update(bytes);
      for (let at = 0; at < bytes.length; at += SNAPSHOT_CHUNK_BYTES) {
        const blob = bytes.subarray(at, at + SNAPSHOT_CHUNK_BYTES);
        remaining -= blob.length;
        const more = responses.send({
          header: undefined,
          remainingBytes: remaining,
          blob,
          version,
        });
        if (!more) await responses.drained();
        if (canceled()) return;
      }
      freeBytes(bytes);
    }
    responses.send({ header: undefined, remainingBytes: 0, blob: digest.digest(), version });
  } finally {
    await copy.close();
  }
  logger.info('snapshot download finished', { 'total-bytes': copy.sizeBytes });
}
