// The offline equivalent of `--force-new-cluster`, used by `binnacle recover`.
import type { Logger, World } from '../../base/index.ts';
import { Membership, positionIn } from '../../apply/index.ts';
import { Backend, Wal, readValidSnapshots } from '../../storage/index.ts';
import { decode } from '../../wire/index.ts';
import { Metadata } from '../../wire/gen/etcdserver.ts';
import { withTerm } from '../../integrity/index.ts';
import { forcedNewCluster } from './force-new-cluster.ts';
import type { DataPaths } from '../../server-flags/index.ts';

/**
 * The caller holds the directory's lock.
 * @throws WalCorruptError, BackendCorruptError
 */
export async function forceNewClusterOffline(
  world: World,
  logger: Logger,
  paths: DataPaths,
): Promise<void> {
  const snapshots = await readValidSnapshots(world.disk, paths.walDir, logger);
  const newest = snapshots.at(-1) ?? { index: 0, term: 0 };
  const { wal, state } = await Wal.open(world.disk, paths.walDir, newest, { logger });
  const backend = await Backend.open(world, paths.database, { logger });
  try {
    const { nodeId, clusterId } = decode(Metadata, state.metadata);
    const membership = new Membership({ clusterId, localId: nodeId, maxLearners: 1, logger });
    membership.recover(backend);
    const log = { ...state, start: newest };
    const stored = withTerm(
      log,
      positionIn((key) => backend.bucket('meta').get(key)),
      membership,
    );
    const { disk } = world;
    await forcedNewCluster({ disk, paths, wal, log, stored, membership, localId: nodeId, logger });
  } finally {
    await backend.close();
    await wal.close();
  }
}
