// Creates a member's replica, and the components around it, from the flags and the data directory.
import {
  PeerPositions,
  StaleDiskCheck,
  removeFile,
  saveLostState,
  type HistoryCheck,
} from '../../integrity/index.ts';
import { Timekeeper, type LeaseClock, type TimekeeperDeps } from '../../lease/index.ts';
import { positionPacket } from '../../peer/index.ts';
import { Replica, type ReplicaHost } from '../../raft/index.ts';
import type { BackendSnapshot } from '../../storage/index.ts';
import type { ConfState } from '../../../foundation/wire/gen/raft.ts';
import { replicaStartOptions } from '../data-dir/start-state.ts';
import { Progress } from '../progress/progress.ts';
import { CatchUp } from './catch-up.ts';
import type { DiskMonitor } from './disk-monitor.ts';
import { LinearizableReads } from './linearizable-read.ts';
import { bootstrapEntry } from '../../member-data/index.ts';
import type { MemberDeps } from './member-deps.ts';
import type { Peers } from './peers.ts';
import type { RequestIds, Waiters } from './proposals.ts';
import { Proposer } from './proposer.ts';
import type { Reconfiguration } from './reconfiguration.ts';
import type { ReplicaDriver } from './replica-driver.ts';
import { Snapshots } from './snapshots.ts';
import { UnappliedRevocations } from './unapplied-revocations.ts';

/** Keys are stored as strings, which V8 limits to just under 512 MiB. */
const MAX_ENTRY_BYTES = 500 * 1024 ** 2;

/** The member under construction. */
interface Owner {
  readonly replica: Replica;
  readonly waiters: Waiters;
  readonly disk: DiskMonitor;
  readonly requestTimeoutMs: number;
  readonly peers: Peers;
  readonly catchUp: CatchUp;
  readonly history: HistoryCheck;
  readonly reconfiguration: Reconfiguration;
  databaseCopy(): Promise<BackendSnapshot>;
}

const electionTicksOf = (config: MemberDeps['config']): number =>
  Math.floor(config.electionTimeoutMs / config.heartbeatIntervalMs);

export function newReplica(
  { config, world, logger, boot, raftLimits }: MemberDeps,
  host: ReplicaHost,
): Replica {
  const replica = new Replica({
    ...replicaStartOptions(boot, config),
    electionTicks: electionTicksOf(config),
    preVote: config.preVote,
    limits: raftLimits,
    random: world.random,
    logger,
    host,
  });
  if (boot.peers.length > 0) replica.bootstrap(boot.peers.map(bootstrapEntry));
  if (config.initialElectionTickAdvance) replica.hastenFirstElection();
  return replica;
}

export function newStaleDiskCheck(
  deps: MemberDeps,
  member: Pick<Owner, 'replica' | 'history'>,
  wake: () => void,
): StaleDiskCheck {
  const { config, boot, world, logger, state, calls } = deps;
  return new StaleDiskCheck({
    replica: member.replica,
    logger,
    clock: world.clock,
    electionTimeoutMs: config.electionTimeoutMs,
    members: () => [...boot.members, ...state.membership.list()],
    async fetchReport(peer) {
      const reply = await calls.peerReport(peer, boot.clusterId, boot.localId);
      const reason = await member.history.restoreConflictWith(peer);
      return reason === undefined ? reply : { inability: 'foreign', reason };
    },
    record: (lost) =>
      lost === undefined
        ? removeFile(world.disk, boot.paths.lostState)
        : saveLostState(world.disk, boot.paths, boot, lost),
    wake,
  });
}

export function newPeerPositions(
  { config, boot, positions }: MemberDeps,
  { replica, peers }: Pick<Owner, 'replica' | 'peers'>,
): PeerPositions {
  return new PeerPositions({
    replica,
    file: positions,
    electionTicks: electionTicksOf(config),
    send: (to, position) => peers.transport?.send([positionPacket(boot.localId, to, position)]),
  });
}

export function newProgress(
  { config, logger, state }: MemberDeps,
  { replica, disk, waiters }: Owner,
  ids: RequestIds,
  driver: ReplicaDriver,
): Progress {
  return new Progress({
    replica,
    disk,
    config,
    logger,
    membership: state.membership,
    commitAgeMs: () => state.backend.commitAgeMs,
    isApplying: () => driver.isApplying,
    writeAgeMs: () => waiters.oldestAgeMs,
    nextId: () => ids.next(),
    wake: driver.wake,
  });
}

export function newProposer(
  { config, world, observers }: MemberDeps,
  member: Owner,
  ids: RequestIds,
  wake: () => void,
): Proposer {
  return new Proposer({
    replica: member.replica,
    clock: world.clock,
    ids,
    waiters: member.waiters,
    maxRequestBytes: Math.min(config.maxRequestBytes, MAX_ENTRY_BYTES),
    canReachLeader: () => member.peers.canReach(member.replica.leader),
    vetChange: (...change) => member.reconfiguration.vet(...change),
    stages: observers.stages,
    wake,
  });
}

export function newReads(
  { world, state, observers }: MemberDeps,
  { replica, requestTimeoutMs }: Owner,
  ids: RequestIds,
  wake: () => void,
): LinearizableReads {
  return new LinearizableReads({
    clock: world.clock,
    timeoutMs: requestTimeoutMs,
    requestReadIndex: (context) => replica.read(context),
    wake,
    appliedIndex: () => state.appliedIndex,
    isCurrent: (isForClient) =>
      replica.isSoleLeader &&
      (state.appliedIndex === replica.log.committed ||
        (isForClient && state.isApplyingUnseen(replica.status.term))),
    nextId: () => ids.next(),
    stages: observers.stages,
  });
}

export function newSnapshots(
  deps: MemberDeps,
  member: Owner,
  driver: ReplicaDriver,
  confState: () => ConfState,
): Snapshots {
  return new Snapshots(
    {
      ...deps,
      ...deps.boot,
      saveRecord: (record) => driver.saveRecord(record),
      catchUp: member.catchUp,
      whenDurable: (index) => driver.whenDurable(index),
      confState,
      databaseCopy: () => member.databaseCopy(),
      send: (snapshot) => member.peers.sendSnapshot(snapshot),
      reportFailure: (to) => member.replica.snapshotEnded(to, false),
    },
    deps.boot.snapshotIndex,
  );
}

export function newTimekeeper(
  { config, logger, state, observers }: MemberDeps,
  member: TimekeeperDeps['member'] & Pick<Owner, 'replica'>,
  clock: LeaseClock,
): Timekeeper {
  const takesCheckpoints = config.featureGates.leaseCheckpoint;
  const unappliedRevocations = new UnappliedRevocations(member.replica.log);
  return new Timekeeper({
    table: state.leaseTable,
    unappliedRevocations,
    clock,
    logger,
    takesCheckpoints,
    member,
    get journal() {
      return observers.leaseJournal;
    },
  });
}
