// Decides how a pod starts, as a pure function of what it has observed. Two invariants take
// priority: an empty disk never bootstraps a cluster where one existed, and data that may be the
// last copy is never discarded on a guess.
import { KEEP_VOLUME, formatId } from '../../foundation/base/index.ts';
import { withBackupCheck } from './backup-check.ts';
import { mustKeep, overlookedData } from './overlooked-data.ts';
import { decideBootstrap, waitingForBootstrap } from './request-bootstrap.ts';
import type { Data } from './disk.ts';
import { requestedStep } from './restore-request.ts';
import {
  awaitsRestore,
  type ClusterRecord,
  isAbandoned,
  isSameData,
  SPARE_ORDINAL,
} from '../kubernetes/index.ts';
import {
  refuse,
  wait,
  type Decision,
  type MembershipResponse,
  type PeerReport,
  type Situation,
} from './situation.ts';

/**
 * Without a cluster state ConfigMap, how long the first pod waits for peers that Kubernetes has not
 * scheduled or created yet.
 */
const BOOTSTRAP_GRACE_MS = 15_000;
/**
 * How long a recovery waits for unreachable members to cancel it. Their leader checks every ten
 * seconds.
 */
const RECOVERY_GRACE_MS = 15_000;
/**
 * How long pods with data may take to start. If they all wait for each other, an operator must pick
 * one.
 */
const STARTING_MS = 60_000;

const WAITING_FOR_RESTORE =
  'the cluster will not serve clients until a backup is restored: run `kubectl binnacle restore`';

export function decide(situation: Situation): Decision {
  const decision = decideWithBootstrap(situation);
  const { claim, name } = situation;
  const writesNewData = ['create', 'bootstrap', 'check-backups', 'join', 'replace'].includes(
    decision.kind,
  );
  // New data must not reach a volume that is about to be deleted, or one of a class that was left.
  if (!writesNewData || !(claim?.isRetiring || (claim?.isOutdated && claim.isBlank)))
    return decision;
  return wait(
    'WaitingForVolume',
    `${name} is waiting for the reconciler to give it a volume of the current storage.generation`,
  );
}

function decideWithBootstrap(situation: Situation): Decision {
  const decision = decideByData(situation);
  if (decision.kind === 'create' && situation.peers.some(runsEtcd)) return besideEtcd(situation);
  const { record, bootstrapMembers } = situation;
  if (bootstrapMembers === undefined) return withBackupCheck(decision, situation);
  const code = 'code' in decision ? decision.code : undefined;
  if (code === 'WaitingForRestore') return wait(code, waitingForBootstrap(situation));
  const hasNoData =
    code === 'AllVolumesEmpty' ||
    (decision.kind === 'create' && (record === undefined || record.hold !== undefined));
  return hasNoData ? decideBootstrap(situation, bootstrapMembers) : decision;
}

const runsEtcd = ({ state }: PeerReport): boolean =>
  state.kind === 'unreachable' && state.runsEtcd === true;

/** A new cluster would serve an empty store behind the same Service as etcd. */
function besideEtcd({ name, peers }: Situation): Decision {
  return wait(
    'WaitingForEtcd',
    `${name} has no data, and will not bootstrap a new cluster, because etcd is running in ${namesOf(peers.filter(runsEtcd))}. It joins once a pod with etcd's data runs Binnacle. If this pod should have etcd's data, attach its volume`,
  );
}

function decideByData(situation: Situation): Decision {
  const { name, disk, record } = situation;
  if (record !== undefined && disk.kind === 'data' && mustKeep(name, disk, record))
    return overlookedData(name, disk);
  if (record !== undefined && awaitsRestore(record) && !runsPlaceholder(situation, record))
    return wait('WaitingForRestore', WAITING_FOR_RESTORE);
  if (disk.kind === 'data') {
    return record === undefined
      ? withDataOnly(situation, disk)
      : withDataAndRecord(situation, disk, record);
  }
  if (record === undefined) return withNothing(situation);
  if (record.state === 'founding') return whileBootstrapping(situation, record);
  return join(situation, false, 'its volume is empty');
}

/**
 * Whether this pod is bootstrapping the placeholder cluster, holds it, or holds the backup that
 * replaced it.
 */
function runsPlaceholder({ name, disk }: Situation, record: ClusterRecord): boolean {
  if (record.founder !== name) return false;
  if (disk.kind !== 'data') return record.state === 'founding';
  return isSameData(record, disk) || disk.generation > record.generation;
}

function withDataAndRecord(situation: Situation, disk: Data, record: ClusterRecord): Decision {
  const step = withPendingRequest(situation, disk, record);
  if (step !== undefined) return step;
  if (isAbandoned(record, disk)) {
    return join(
      situation,
      true,
      `its data comes from a restore or recovery (generation ${disk.generation}) that was canceled because the cluster still had quorum`,
    );
  }
  // The ConfigMap is updated after startup.
  if (disk.generation > record.generation) return { kind: 'resume' };
  if (disk.generation < record.generation) return withOlderData(situation, disk, record);
  if (disk.clusterId !== record.clusterId) {
    return refuse(
      'ForeignData',
      `the volume holds data from cluster ${formatId(disk.clusterId)}, but the cluster state ConfigMap names cluster ${formatId(record.clusterId)}. If the wrong volume was attached, attach the right one. Otherwise, ${KEEP_VOLUME}. Then delete the PersistentVolumeClaim and the pod; the member then rejoins with an empty volume`,
    );
  }
  return noLongerMember(situation, disk) ?? { kind: 'resume' };
}

/** Returns undefined unless this pod must act on a restore or recovery request. */
function withPendingRequest(
  { name, peers, waitedMs }: Situation,
  disk: Data,
  record: ClusterRecord,
): Decision | undefined {
  const step = requestedStep(name, disk, record, peers);
  if (record.order === null || step === undefined) return undefined;
  if (step === 'restore') return { kind: 'restore', restored: record.order };
  const unreachable = peers.filter(({ state }) => state.kind === 'unreachable');
  if (unreachable.length > 0 && waitedMs < RECOVERY_GRACE_MS) {
    return wait(
      'WaitingForObjection',
      `${name} is about to become the only member, as requested by binnacle recover; waiting in case a leader on ${namesOf(unreachable)} cancels the request`,
    );
  }
  return { kind: 'recover', generation: record.order.generation };
}

/** The data predates a restore or recovery. */
function withOlderData(situation: Situation, disk: Data, record: ClusterRecord): Decision {
  if (disk.staged !== undefined && isSameData(record, disk.staged))
    return { kind: 'restore', restored: disk.staged };
  return join(
    situation,
    true,
    `the cluster was restored or recovered while this member was down (its data is generation ${disk.generation}, the cluster is at generation ${record.generation})`,
  );
}

/**
 * The ConfigMap is unreadable or missing, as with imported data. In that case the leader creates
 * it.
 */
function withDataOnly(situation: Situation, disk: Data): Decision {
  const newer = responsesOf(situation).find(
    ({ clusterId, generation }) => clusterId === disk.clusterId && generation > disk.generation,
  );
  if (newer !== undefined && !disk.hasLeft) {
    return wait(
      'WaitingForRecord',
      `another member is running on generation ${newer.generation}, but this volume holds generation ${disk.generation}; waiting to read the current generation from ${recordOf(situation.name)}`,
    );
  }
  return noLongerMember(situation, disk) ?? { kind: 'resume' };
}

/** Returns undefined unless this member left or a peer reports that it was removed. */
function noLongerMember(situation: Situation, disk: Data): Decision | undefined {
  if (disk.hasLeft) return join(situation, true, 'it left the cluster during a scale-down');
  const own = responsesOf(situation).filter(({ clusterId }) => clusterId === disk.clusterId);
  const isRemoved = own.some(
    (response) =>
      response.isRemoved ||
      (response.isConfirmed && !response.members.some((member) => member.id === disk.memberId)),
  );
  if (!isRemoved) return undefined;
  return join(situation, true, 'it was removed from the cluster');
}

/** No data and no ConfigMap: the StatefulSet is new, or its ConfigMap was deleted. */
function withNothing(situation: Situation): Decision {
  const { ordinal, peers, replicas, waitedMs } = situation;
  if (responsesOf(situation).length > 0) return join(situation, false, 'its volume is empty');
  const holding = peers.filter(({ state }) => state.kind === 'holding');
  if (holding.length > 0) {
    return wait('WaitingForData', `waiting for pods that have data to start: ${namesOf(holding)}`);
  }
  if (ordinal !== 0)
    return wait('WaitingForFounder', 'waiting for the first member to bootstrap the cluster');
  if (replicas === undefined) {
    return wait('WaitingForStatefulSet', 'the replica count of the StatefulSet is not known yet');
  }
  const unreachable = peers.filter(({ state }) => state.kind === 'unreachable');
  if (unreachable.length > 0 && waitedMs < BOOTSTRAP_GRACE_MS) {
    return wait(
      'WaitingForPods',
      `checking all pods for existing data before bootstrapping; no response yet from ${namesOf(unreachable)}`,
    );
  }
  const unknown = unreachable.filter(({ isUnused }) => isUnused !== true);
  if (unknown.length === 0) return { kind: 'create' };
  if (peers.some(runsEtcd)) return besideEtcd(situation);
  return wait(
    'WaitingForPods',
    `not bootstrapping a new cluster, because an unreachable pod may have data: ${namesOf(unknown)}. Find out why with \`kubectl describe pod\`. To abandon the data of such a pod, delete its PersistentVolumeClaim and the pod`,
  );
}

/**
 * The bootstrapping pod may have crashed before it created its WAL. No write was acknowledged and
 * no member has joined.
 */
function whileBootstrapping(situation: Situation, record: ClusterRecord): Decision {
  if (record.founder !== situation.name) {
    return wait('WaitingForFounder', `waiting for ${record.founder} to bootstrap the cluster`);
  }
  if (responsesOf(situation).some(({ clusterId }) => clusterId === record.clusterId)) {
    return join(situation, false, 'its volume is empty');
  }
  return { kind: 'create' };
}

/** Joins a running cluster. `why` completes the sentence "the member must join because …". */
function join(situation: Situation, setAside: boolean, why: string): Decision {
  const { name, host, ordinal, record, replicas } = situation;
  if (replicas !== undefined && ordinal >= replicas && ordinal !== SPARE_ORDINAL) {
    return wait(
      'NotWanted',
      `${name} will not join, because the StatefulSet has only ${replicas} replicas`,
    );
  }
  const running = responsesOf(situation).filter(
    (response) => record === undefined || isSameData(record, response),
  );
  const through = running.find((response) => response.isConfirmed);
  if (through === undefined) return cannotJoin(situation, running, setAside, why);
  const former = through.members.filter(
    (member) => member.name === name || member.peerUrls.some((url) => hostOf(url) === host),
  );
  return {
    kind: former.length > 0 ? 'replace' : 'join',
    former: former.map((member) => member.id),
    setAside,
    generation: through.generation,
    clusterId: through.clusterId,
    reason: why,
  };
}

function cannotJoin(
  situation: Situation,
  running: readonly MembershipResponse[],
  setAside: boolean,
  why: string,
): Decision {
  const { name, peers } = situation;
  if (running.length > 0) {
    return wait(
      'WaitingForQuorum',
      `${name} must join the cluster because ${why}, but the other members have no quorum. If the missing members cannot be brought back, run binnacle recover to rebuild the cluster from a surviving member`,
    );
  }
  const end = deadEnd(situation, setAside, why);
  if (end !== undefined) return end;
  const peerStates = peers
    .map(({ name: peer, state }) => `${peer} ${describePeer(state)}`)
    .join(', ');
  return wait(
    'WaitingForMembers',
    `${name} must join the cluster because ${why}, but no member is reachable${peerStates === '' ? '' : `: ${peerStates}`}. If the members are permanently lost, run binnacle recover to continue from the newest remaining data`,
  );
}

/** Detects that no member will ever respond, so an operator must intervene. */
function deadEnd(
  { name, peers, replicas, disk, waitedMs, checksBackups }: Situation,
  setAside: boolean,
  why: string,
): Decision | undefined {
  if (replicas === undefined) return undefined;
  const areEmpty = peers.every(({ state }) => state.kind === 'empty');
  const areWaiting = peers.every(({ state }) => ['empty', 'holding'].includes(state.kind));
  const hasLeft = disk.kind === 'data' && disk.hasLeft;
  const record = recordOf(name);
  if (hasLeft && areEmpty) {
    return refuse(
      'NobodyToJoin',
      `${name} must join the cluster because ${why}, but no other member has data. Its own data, which ends when it left, is untouched. To restore a backup instead, ${KEEP_VOLUME}. Then delete the PersistentVolumeClaim and pod of ${name}, and run \`kubectl binnacle restore\``,
    );
  }
  if (setAside && !hasLeft && (areEmpty || (areWaiting && waitedMs >= STARTING_MS))) {
    return refuse(
      'NobodyToJoin',
      `${name} must join the cluster because ${why}, but there is no member to join. Its own data is untouched; binnacle recover can rebuild the cluster from it`,
    );
  }
  if (!areEmpty) return undefined;
  return refuse(
    'AllVolumesEmpty',
    `${record} shows that a cluster existed, but no member has data, so a new cluster will not be bootstrapped automatically. If the StatefulSet was scaled down to ${replicas}, scale it back up first: the other volumes may have the data. To restore a backup, run \`kubectl binnacle restore\`. To abandon the data and start empty, ${checksBackups ? 'set backup.startEmpty, and ' : ''}delete that ConfigMap`,
  );
}

/**
 * Ignores members that run on abandoned data or have only started to apply a restore or recovery
 * request.
 */
function responsesOf({ peers, record }: Situation): MembershipResponse[] {
  const responses = peers.flatMap(({ state }) =>
    state.kind === 'running' ? [state.response] : [],
  );
  return record === undefined
    ? responses
    : responses.filter((one) => !isAbandoned(record, one) && !isSameData(record.order, one));
}

function recordOf(name: string): string {
  return `ConfigMap ${name.replace(/-\d+$/, '')}-cluster`;
}

function describePeer(state: PeerReport['state']): string {
  if (state.kind === 'unreachable' && state.runsEtcd) return 'runs etcd';
  if (state.kind === 'unreachable') return `is unreachable (${state.reason})`;
  if (state.kind === 'empty') return 'has an empty volume';
  if (state.kind === 'holding') return 'has data and is about to start';
  return `is in cluster ${formatId(state.response.clusterId)}, generation ${state.response.generation}`;
}

function namesOf(peers: readonly PeerReport[]): string {
  return peers.map(({ name }) => name).join(', ');
}

function hostOf(url: string): string {
  return new URL(url).hostname;
}
