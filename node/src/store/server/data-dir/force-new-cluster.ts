// Turns one member's data into a cluster of its own, for --force-new-cluster and `binnacle recover`.
// The lost members may have acknowledged writes that this data lacks, so it goes back in time like a
// restore. One commit of the database decides it, and the next start finishes what a crash leaves.
import {
  REVISION_BUMP,
  formatId,
  utf8FromText,
  type MemberId,
} from '../../../foundation/base/index.ts';
import { Membership, confStateOf } from '../../apply/index.ts';
import { compareAccounts } from '../../auth/index.ts';
import { forgetHistory, type StoredLog } from '../../integrity/index.ts';
import type { EntryId } from '../../raft/index.ts';
import { ConfigError, type DataPaths } from '../../server-flags/index.ts';
import { type Backend, SnapshotFiles, Wal, readValidSnapshots } from '../../storage/index.ts';
import { decode } from '../../../foundation/wire/index.ts';
import type { Accounts } from '../../../foundation/wire/gen/archive.ts';
import { Metadata } from '../../../foundation/wire/gen/etcdserver.ts';
import { EntryType, Snapshot } from '../../../foundation/wire/gen/raft.ts';
import { replayChange } from '../member/change-members.ts';
import { Replay, type RestoreWorld } from '../../member-data/index.ts';
import { declareCluster } from './declaration.ts';
import { forgetJoined } from '../../member-data/joined-file.ts';

/** Is in the database from the decision until the log matches it. */
const UNFINISHED_KEY = utf8FromText('binnacleForced');

const RESTORE_DATABASE =
  'run binnacle util snapshot restore member/snap/db --skip-hash-check with a different data directory';

/** How far a cluster is known to have come, according to a record outside its data directories. */
export interface KnownProgress {
  /** A committed entry. */
  readonly index: number;
  readonly revision: number;
  readonly accounts: Accounts | undefined;
}

export interface ForcedData {
  readonly paths: DataPaths;
  readonly backend: Backend;
  readonly membership: Membership;
  readonly log: StoredLog;
  /** The last entry in the database. It was committed, regardless of the commit index in the log. */
  readonly stored: EntryId;
}

/**
 * Removes all other members from the database. Close the files, and then call `finishForcing`.
 * @throws ConfigError if the member was removed, in which case nothing is modified
 */
export async function beginForcing(data: ForcedData): Promise<void> {
  const { paths, backend, membership, stored } = data;
  const { localId } = membership;
  if (!Number.isSafeInteger(stored.index + stored.term)) {
    throw new ConfigError(
      `the consistent index or term in ${paths.database} is damaged. To reuse its data, ${RESTORE_DATABASE}`,
    );
  }
  if (isUnfinished(backend, membership)) return;
  const logged = membersAfterLog(data);
  if (logged.isRemoved(localId) || membership.isRemoved(localId)) {
    throw new ConfigError(
      `member ${formatId(localId)} was removed from its cluster and cannot start a new one. To reuse its data, ${RESTORE_DATABASE}`,
    );
  }
  membership.add({ ...(logged.get(localId) ?? unlistedMember(localId)), isLearner: false });
  const known = new Set([...membership.list(), ...logged.list()].map(({ id }) => id));
  for (const id of known) if (id !== localId) membership.remove(id);
  backend.bucket('meta').put(UNFINISHED_KEY, Uint8Array.of(1));
  await backend.commitNow();
}

/** Another program may have continued with the data, and added members. */
export const isUnfinished = (backend: Backend, membership: Membership): boolean =>
  backend.bucket('meta').get(UNFINISHED_KEY) !== undefined && membership.list().length === 1;

/** A member that was still joining has no entry of its own. The URL is etcd's default. */
const unlistedMember = (id: MemberId) => ({
  id,
  name: '',
  peerUrls: ['http://localhost:2380'],
  clientUrls: [],
});

function membersAfterLog({ membership, log, stored }: ForcedData): Membership {
  const members = membership.scratch({ members: membership.list(), removed: [] });
  for (const { type, index, data } of log.entries)
    if (type === EntryType.EntryConfChange && index > stored.index) replayChange(members, data);
  return members;
}

/**
 * Applies the whole log. etcd discards the entries after the recorded commit index, but they may
 * have been acknowledged before this member recorded their commit. The caller holds the lock.
 * @param known what the data must get past
 * @throws WalCorruptError, BackendCorruptError
 */
export async function finishForcing(
  { world, logger }: RestoreWorld,
  paths: DataPaths,
  known?: KnownProgress,
): Promise<void> {
  await using closers = new AsyncDisposableStack();
  const snapshots = await readValidSnapshots(world.disk, paths.walDir, logger);
  const newest = snapshots.at(-1) ?? { index: 0, term: 0 };
  const { wal, state: log } = await Wal.open(world.disk, paths.walDir, newest, { logger });
  closers.defer(() => wal.close());
  const replay = await Replay.open(world, paths.database, logger, paths.checkpoint);
  closers.defer(() => replay.close());
  const { backend, position } = replay;
  await replay.apply(log.entries);
  const { nodeId: localId, clusterId } = decode(Metadata, log.metadata);
  const membership = new Membership({ clusterId, localId, maxLearners: 0, logger });
  membership.recover(backend);
  const { hardState, entries } = log;
  // No entry describes these changes, so the log skips an index. A member that joins then receives
  // the database, and an archiver starts a new timeline, instead of replaying the log across it.
  const start = {
    index: Math.max(position.index, entries.at(-1)?.index ?? 0, known?.index ?? 0) + 1,
    term: Math.max(position.term, hardState.term) + 1,
    confState: confStateOf(membership.list()),
  };
  replay.breakWithPast(Math.max(replay.revision, known?.revision ?? 0) + REVISION_BUMP);
  const { records } = replay.auth;
  if (known?.accounts && compareAccounts(known.accounts, records) > 0)
    records.accounts = known.accounts;
  declareCluster(backend, membership, world.random);
  position.set(start.index, start.term);
  position.confState = start.confState;
  await backend.commitNow();

  const files = new SnapshotFiles(world.disk, paths.snapDir, logger);
  await files.save(Snapshot.create({ data: membership.toV2Store(), metadata: start }));
  await wal.saveSnapshot(start);
  await wal.save({ term: start.term, vote: 0n, commit: start.index }, [], true);
  await forgetJoined(world.disk, paths);
  await forgetHistory(world.disk, paths);
  backend.bucket('meta').delete(UNFINISHED_KEY);
  logger.info('forced a new one-member cluster', {
    'local-member-id': formatId(localId),
    revision: replay.revision,
  });
}
