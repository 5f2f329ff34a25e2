// Creates a member's replica, and the check that it waits for, from the flags and the data directory.
import { confStateOf, jsonFromMember, type ClusterMember } from '../../apply/index.ts';
import { utf8FromText } from '../../base/index.ts';
import { StaleDiskCheck } from '../../integrity/index.ts';
import { Replica, type ReplicaHost } from '../../raft/index.ts';
import { encode } from '../../wire/index.ts';
import { ConfChange, ConfChangeType, Entry, EntryType } from '../../wire/gen/raft.ts';
import type { MemberDeps } from './member-deps.ts';

export function newReplica(
  { config, world, logger, boot }: MemberDeps,
  host: ReplicaHost,
): Replica {
  const replica = new Replica({
    id: boot.localId,
    log: boot.log,
    hardState: boot.hardState,
    members: confStateOf(boot.membership.list()),
    stored: boot.stored,
    // A single member, including one forced by --force-new-cluster, has no peers to check with.
    checksDisk: !config.forceNewCluster && boot.members.some(({ id }) => id !== boot.localId),
    electionTicks: Math.floor(config.electionTimeoutMs / config.heartbeatIntervalMs),
    preVote: config.preVote,
    random: world.random,
    logger,
    host,
  });
  if (boot.peers.length > 0) replica.bootstrap(boot.peers.map(bootstrapEntry));
  return replica;
}

function bootstrapEntry(member: ClusterMember, at: number): Entry {
  const change = ConfChange.create({
    type: ConfChangeType.ConfChangeAddNode,
    nodeId: member.id,
    context: utf8FromText(jsonFromMember(member)),
  });
  const data = encode(ConfChange, change);
  return Entry.create({ type: EntryType.EntryConfChange, term: 1, index: at + 1, data });
}

export function newStaleDiskCheck(
  deps: MemberDeps,
  replica: Replica,
  wake: () => void,
): StaleDiskCheck {
  const { config, boot, world, logger, state } = deps;
  return new StaleDiskCheck({
    replica,
    logger,
    localId: boot.localId,
    clock: world.clock,
    timeoutMs: config.vouchTimeoutMs,
    electionTimeoutMs: config.electionTimeoutMs,
    members: () => [...boot.members, ...state.membership.list()],
    fetchReport: (peer) => deps.calls.peerReport(peer, boot.clusterId, boot.localId),
    onReady: () => {
      if (config.initialElectionTickAdvance) replica.hastenFirstElection();
      wake();
    },
  });
}
