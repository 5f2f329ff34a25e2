// Opens or creates a member's WAL, backend, membership and raft state.
import { resolve } from 'node:path';
import { salvageOrReplace, formatId, type Disk } from '../../../foundation/base/index.ts';
import { SnapshotFiles, Wal, removeLog } from '../../storage/index.ts';
import { encode } from '../../../foundation/wire/index.ts';
import { Metadata } from '../../../foundation/wire/gen/etcdserver.ts';
import {
  ConfigError,
  dataPaths,
  type DataPaths,
  type ServerConfig,
} from '../../server-flags/index.ts';
import type { Bootstrapped } from '../member/member-deps.ts';
import { readLostState, saveLostState } from '../../integrity/index.ts';
import { findData } from './found-data.ts';
import {
  planJoin,
  planNewCluster,
  planResumedJoin,
  type BootstrapPlan,
} from '../../member-data/index.ts';
import { rejectMisplacedData } from './misplaced-data.ts';
import { forgetJoined, interruptedJoin, saveJoined } from '../../member-data/joined-file.ts';
import { firstStartState } from './start-state.ts';
import { restart } from './restart.ts';
import { openStores, walOptions, type BootstrapOptions } from './stores.ts';

/**
 * @throws ConfigError, WalCorruptError, BackendCorruptError; a member never starts on damaged data
 */
export async function bootstrap(options: BootstrapOptions): Promise<Bootstrapped> {
  const { config, world } = options;
  const paths = dataPaths(config);
  await world.disk.makeDirectory(paths.memberDir);
  await world.disk.makeDirectory(paths.snapDir);
  await new SnapshotFiles(world.disk, paths.snapDir, options.logger).removeOrphans();
  const found = await findData(world, paths, options.logger);
  if (found === 'data') return restart(options, paths);
  if (found === 'database') {
    throw new ConfigError(
      `the data directory is incomplete: ${paths.database} exists, but there is no write-ahead log in ${paths.walDir}. Restore the log if you can. ${salvageOrReplace(paths.dataDir)}`,
    );
  }
  if (found === 'unbegun') {
    options.logger.warn(
      'discarding the WAL of an interrupted first start; this member never participated in the cluster',
      {
        path: paths.walDir,
      },
    );
    await removeLog(world.disk, paths.walDir);
  }
  return createMember(options, paths);
}

/**
 * For a member without a log.
 * @throws ConfigError
 */
export async function assertMayBootstrap(disk: Disk, config: ServerConfig): Promise<void> {
  if (config.initialClusterState !== 'new') return;
  const { dataDir } = dataPaths(config);
  if (config.forbidBootstrap) {
    throw new ConfigError(
      `not bootstrapping an empty cluster: ${resolve(dataDir)} has no data, and --forbid-bootstrap (ETCD_FORBID_BOOTSTRAP) is set. Start the member with all of its previous flags, especially --data-dir, --name and --config-file. To create a new cluster, remove the setting`,
    );
  }
  await rejectMisplacedData(disk, dataDir, config.name);
}

/** Creates a member that has no log, by bootstrapping a cluster or joining one. */
async function createMember(options: BootstrapOptions, paths: DataPaths): Promise<Bootstrapped> {
  const { config, world, logger } = options;
  const isNew = config.initialClusterState === 'new';
  await assertMayBootstrap(world.disk, config);
  const bootstrapPlan = options.bootstrapPlan ?? (await planStart(options, paths));
  const metadata = encode(Metadata, {
    nodeId: bootstrapPlan.localId,
    clusterId: bootstrapPlan.clusterId,
  });
  // These precede the log, so that no restart finds a log without the files that belong to it.
  if (bootstrapPlan.hasRunBefore === true) {
    const evidence = 'its data directory was empty, but the other members know that it has run';
    await saveLostState(world.disk, paths, bootstrapPlan, { ...bootstrapPlan, evidence });
  }
  const lost = await readLostState(world.disk, paths, bootstrapPlan);
  if (isNew) await forgetJoined(world.disk, paths);
  else await saveJoined(world.disk, paths, bootstrapPlan);
  const opened = await openStores(options, paths, bootstrapPlan);
  const wal = await Wal.create(world.disk, paths.walDir, metadata, walOptions(options));
  logger.info('starting a new member', {
    'local-member-id': formatId(bootstrapPlan.localId),
    'cluster-id': formatId(bootstrapPlan.clusterId),
  });
  return {
    ...opened,
    paths,
    clusterId: bootstrapPlan.clusterId,
    localId: bootstrapPlan.localId,
    wal,
    logConfirmed: Promise.resolve(),
    ...firstStartState(bootstrapPlan.members, !isNew, lost),
    snapshotIndex: 0,
    appliedTerm: 0,
    peers: isNew ? bootstrapPlan.members : [],
    remotes: bootstrapPlan.remotes,
  };
}

async function planStart(options: BootstrapOptions, paths: DataPaths): Promise<BootstrapPlan> {
  const { config, world, logger, peerGet } = options;
  const initialCluster = await options.initialCluster();
  if (config.initialClusterState === 'new')
    return planNewCluster(config, initialCluster, peerGet, logger);
  const earlier = await interruptedJoin(world.disk, paths);
  const resumed = earlier && (await planResumedJoin(config, earlier, peerGet, logger));
  return resumed ?? planJoin(config, initialCluster, peerGet, logger);
}
