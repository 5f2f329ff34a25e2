// Implements --force-new-cluster by appending committed configuration changes that remove all other
// members. etcd discards entries after the recorded commit index. Binnacle keeps the whole log,
// because its last entries may have been acknowledged before this member recorded their commit.
import { formatId, type Disk, type Logger, type MemberId } from '../../base/index.ts';
import { memberChangeFromBytes, type Membership } from '../../apply/index.ts';
import type { EntryId } from '../../raft/index.ts';
import { SnapshotFiles, type Wal } from '../../storage/index.ts';
import { decode, encode } from '../../wire/index.ts';
import {
  ConfChange,
  ConfChangeType,
  EntryType,
  HardState,
  type Entry,
} from '../../wire/gen/raft.ts';
import { ConfigError, type DataPaths } from '../../server-flags/index.ts';
import { forgetHistory, startLogAtDatabase, type StoredLog } from '../../integrity/index.ts';
import { confChangeOf } from '../member/member-change.ts';
import { forgetJoined } from './joined-file.ts';

const RESTORE_DATABASE =
  'run binnacle util snapshot restore member/snap/db --skip-hash-check with a different data directory';

export interface ForceNewClusterOptions {
  readonly disk: Disk;
  readonly paths: DataPaths;
  readonly wal: Wal;
  readonly log: StoredLog;
  readonly membership: Membership;
  readonly localId: MemberId;
  /** The last entry in the backend. It was committed, regardless of the commit index in the log. */
  readonly stored: EntryId;
  readonly logger: Logger;
}

/** @throws ConfigError if the member was removed, in which case nothing is modified */
export async function forcedNewCluster(options: ForceNewClusterOptions): Promise<StoredLog> {
  const { disk, paths, wal, membership, localId, logger } = options;
  if (!Number.isSafeInteger(options.stored.index + options.stored.term)) {
    throw new ConfigError(
      `the consistent index or term in ${paths.database} is damaged. To reuse its data, ${RESTORE_DATABASE}`,
    );
  }
  const changes = changesToSingleMember(options, options.log.entries);
  const files = new SnapshotFiles(disk, paths.snapDir, logger);
  const state = await startLogAtDatabase({ wal, files, membership }, options.log, options.stored);
  const commit = state.entries.at(-1)?.index ?? state.start.index;
  if (commit > state.hardState.commit) {
    logger.info('treating entries after the recorded commit index as committed', {
      'commit-index-from-wal': state.hardState.commit,
      'number-of-entries': commit - state.hardState.commit,
    });
  }
  const { term } = state.hardState;
  const added = changes.map((change, i): Entry => ({
    type: EntryType.EntryConfChange,
    term,
    index: commit + 1 + i,
    data: encode(ConfChange, change),
  }));
  const hardState = HardState.create({ ...state.hardState, commit: commit + changes.length });
  await wal.save(hardState, added, true);
  await forgetJoined(disk, paths);
  await forgetHistory(disk, paths);
  logger.info('forced a new one-member cluster', { 'local-member-id': formatId(localId) });
  return { start: state.start, hardState, entries: [...state.entries, ...added] };
}

/**
 * Returns the changes that make this the only member. Raft requires a voter, so the member is
 * promoted or added first if necessary.
 * @throws ConfigError if the member was removed, which is permanent
 */
function changesToSingleMember(
  options: ForceNewClusterOptions,
  entries: readonly Entry[],
): ConfChange[] {
  const { membership, localId, stored } = options;
  const isLearner = new Map(membership.list().map((member) => [member.id, member.isLearner]));
  let isRemoved = membership.isRemoved(localId);
  for (const entry of entries) {
    if (entry.type !== EntryType.EntryConfChange || entry.index <= stored.index) continue;
    const { type, nodeId, context } = decode(ConfChange, entry.data);
    if (type === ConfChangeType.ConfChangeRemoveNode) {
      isLearner.delete(nodeId);
      isRemoved ||= nodeId === localId;
    } else if (type !== ConfChangeType.ConfChangeUpdateNode) {
      const { id } = memberChangeFromBytes(context).member;
      isLearner.set(id, type === ConfChangeType.ConfChangeAddLearnerNode);
    }
  }
  if (isRemoved) {
    throw new ConfigError(
      `member ${formatId(localId)} was removed from its cluster and cannot start a new one. To reuse its data, ${RESTORE_DATABASE}`,
    );
  }
  const others = [...isLearner.keys()].filter((id) => id !== localId);
  const removals = others.map((id) => confChangeOf({ verb: 'remove', id }));
  return [...asVoter(localId, isLearner.get(localId)), ...removals];
}

/** @param isLearner undefined if the member is not in the member list */
function asVoter(id: MemberId, isLearner: boolean | undefined): ConfChange[] {
  if (isLearner === false) return [];
  if (isLearner === true) return [confChangeOf({ verb: 'promote', id })];
  return [confChangeOf({ verb: 'add', id, peerUrls: ['http://localhost:2380'] })];
}
