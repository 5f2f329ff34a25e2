// What a member concludes at its start from the contents of its disk. These functions do no I/O, so
// the exhaustive search runs them too.
import { confStateOf, type ClusterMember } from '../../apply/index.ts';
import type { MemberId } from '../../../foundation/base/index.ts';
import {
  entryUpTo,
  membersOnDisk,
  recoverLog,
  type LostState,
  type StoredLog,
} from '../../integrity/index.ts';
import { Log, type EntryId, type ReplicaOptions } from '../../raft/index.ts';
import type { ServerConfig } from '../../server-flags/index.ts';
import { HardState } from '../../../foundation/wire/gen/raft.ts';

/** The member list in the database. */
export interface AppliedMembers {
  list(): ClusterMember[];
  isRemoved(id: MemberId): boolean;
}

export interface StartState {
  readonly log: Log;
  readonly hardState: HardState;
  /** The last entry in the database. After a power failure, the log may lack it. */
  readonly stored: EntryId;
  /** The last entry that is in both the database and the log. Raft resumes after it. */
  readonly appliedIndex: number;
  /** All known members. A member appears once for each source, because its URLs may differ. */
  readonly members: readonly ClusterMember[];
  /** The list that the member joined, if it may not have caught up since. */
  readonly joined: readonly ClusterMember[] | undefined;
  /** The evidence that the member has lost state, if it has not caught up since. */
  readonly loss: string | undefined;
}

export interface DiskContents {
  readonly localId: MemberId;
  readonly log: StoredLog;
  readonly stored: EntryId;
  readonly membership: AppliedMembers;
  readonly joined: readonly ClusterMember[] | undefined;
  readonly lost?: LostState | undefined;
}

/** For a member without a log, which bootstraps a cluster of `members` or joins one. */
export function firstStartState(
  members: readonly ClusterMember[],
  isJoining: boolean,
  lost?: LostState,
): StartState {
  return {
    log: new Log(),
    hardState: HardState.create(),
    stored: { index: 0, term: 0 },
    appliedIndex: 0,
    members,
    joined: isJoining ? members : undefined,
    loss: lost?.evidence,
  };
}

export function restartState(disk: DiskContents): StartState {
  const { stored, membership, lost } = disk;
  const log = recoverLog(disk.log, stored);
  const { hardState } = log;
  const appliedIndex = Math.min(stored.index, hardState.commit);
  const joined = hasLedAlone(disk) ? undefined : disk.joined;
  return {
    log: new Log(log.start, log.entries, hardState.commit, appliedIndex),
    hardState,
    stored,
    appliedIndex,
    members: [
      ...[...(joined ?? []), ...(lost?.members ?? [])].filter(
        ({ id }) => !membership.isRemoved(id),
      ),
      ...membersOnDisk(membership.list(), stored.index, log),
    ],
    joined,
    loss: lost?.evidence,
  };
}

/**
 * Whether the member is the only voter and has committed in its own term. It then no longer replays
 * anything. etcd and older versions leave the joined list in place when they force a new cluster.
 */
function hasLedAlone({ localId, log, stored, membership }: DiskContents): boolean {
  const { voters } = confStateOf(membership.list());
  const { term, vote, commit } = log.hardState;
  if (voters.length !== 1 || voters[0] !== localId || vote !== localId) return false;
  // The stale-disk check also votes for the member itself, and the database can be ahead of the log.
  return stored.term === term && entryUpTo(log, commit).term === term;
}

export function replicaStartOptions(
  start: StartState & { readonly localId: MemberId; readonly membership: AppliedMembers },
  config: Pick<ServerConfig, 'forceNewCluster' | 'vouchTimeoutMs' | 'heartbeatIntervalMs'>,
): Pick<
  ReplicaOptions,
  'id' | 'log' | 'hardState' | 'members' | 'stored' | 'diskCheck' | 'joined'
> {
  const { localId, membership, joined, loss } = start;
  const { heartbeatIntervalMs, vouchTimeoutMs } = config;
  const peers = start.members.map(({ id }) => id).filter((id) => id !== localId);
  const timeoutTicks =
    vouchTimeoutMs === 0 ? undefined : Math.ceil(vouchTimeoutMs / heartbeatIntervalMs);
  return {
    id: localId,
    log: start.log,
    hardState: start.hardState,
    members: confStateOf(membership.list()),
    stored: start.stored,
    diskCheck: config.forceNewCluster ? undefined : { peers, timeoutTicks, loss },
    joined: joined && { ...confStateOf(joined), applied: membership },
  };
}
