// On a kubeadm node that has backups, an empty data directory is a loss and not a new installation.
// The member then waits for `binnacle recover-node`, which adds it to its cluster again or restores
// its data.
import { existsSync, watchFile } from 'node:fs';
import { cp, open, readdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { formatId, pause, type Logger, type World } from '../../foundation/base/index.ts';
import {
  areSameUrls,
  dataPaths,
  parseInitialCluster,
  type ServerConfig,
} from '../../store/server-flags/index.ts';
import { nodeFiles, readNodeRecord, type NodeFiles } from './node-files.ts';

const POLL_MS = 1_000;
const POLLS_PER_LOG = 10;

interface ListedMember {
  readonly id: bigint;
  readonly name: string;
  readonly peerUrls: readonly string[];
}

export interface NodeDeps {
  readonly config: ServerConfig;
  readonly world: World;
  readonly logger: Logger;
  readonly findData: () => Promise<'none' | 'unbegun' | 'database' | 'data'>;
  readonly membersAt: (peerUrl: string) => Promise<readonly ListedMember[]>;
  readonly reportDataLost: (isLost: boolean) => void;
  /** `onRestore` restarts the process. */
  readonly end: { readonly onRestore?: () => void };
}

/** Resolves when the member may start, with the settings to start it with. */
export async function configOnNode(deps: NodeDeps): Promise<ServerConfig> {
  const { config, end } = deps;
  const files = nodeFiles(config.clientTls.trustedCaFile);
  if (files === undefined || isSecondStore(config, files)) return config;
  // Opening the data reports any damage.
  const found = await deps.findData().catch(() => 'data');
  const joining = found === 'none' || found === 'unbegun' ? await recovered(deps, files) : {};
  const isForced = found === 'data' && existsSync(files.forceNewCluster);
  for (const path of [files.restored, files.forceNewCluster].filter(existsSync))
    await rm(path, { recursive: true });
  watchFile(files.forceNewCluster, { persistent: false, interval: POLL_MS }, (now) => {
    if (now.isFile() && !isSecondStore(config, files)) end.onRestore?.();
  });
  return {
    ...config,
    ...joining,
    forceNewCluster: config.forceNewCluster || isForced,
    backupStatusFile: config.backupStatusFile || files.backupStatus,
  };
}

/**
 * Another cluster on the same node, such as one for Events, has the same certificates but other
 * ports.
 */
function isSecondStore({ advertisePeerUrls }: ServerConfig, files: NodeFiles): boolean {
  const portOf = (url: string) => URL.parse(url)?.port;
  const ports = readNodeRecord(files)?.peerUrls.map(portOf) ?? [];
  return ports.length > 0 && !advertisePeerUrls.some((url) => ports.includes(portOf(url)));
}

async function recovered(deps: NodeDeps, files: NodeFiles): Promise<Partial<ServerConfig>> {
  const { config, world, logger, reportDataLost } = deps;
  const configured = [...parseInitialCluster(config.initialCluster).values()].flat();
  try {
    for (let polls = 0; !existsSync(files.restored); polls++) {
      const record = readNodeRecord(files);
      if (record === undefined) return {};
      reportDataLost(true);
      const recorded = record.peers?.flatMap(({ peerUrls }) => peerUrls) ?? [];
      const urls = [...new Set([...recorded, ...configured])];
      const invitations = await Promise.all(urls.map((url) => invitationFrom(deps, url)));
      const initialCluster = invitations.find((one) => one !== undefined);
      if (initialCluster !== undefined) return { initialCluster, initialClusterState: 'existing' };
      if (polls % POLLS_PER_LOG === 0)
        logger.error(
          `not bootstrapping an empty cluster: ${config.dataDir} has no data, but this node belonged to a cluster. If its disk is not mounted, mount it and restart the member. If the data is lost, run \`binnacle recover-node\` on this node`,
          { record: files.record },
        );
      await pause(world.clock, POLL_MS);
    }
  } finally {
    reportDataLost(false);
  }
  await installRestored(deps, files);
  return {};
}

/**
 * The peer's members in the format of --initial-cluster, if this one was added and has never
 * started.
 */
async function invitationFrom({ config, membersAt }: NodeDeps, url: string) {
  const members = await membersAt(url).catch(() => []);
  const own = members.find(({ peerUrls }) => areSameUrls(peerUrls, config.advertisePeerUrls));
  if (own?.name !== '') return undefined;
  return members
    .flatMap((member) => {
      const name = member === own ? config.name : member.name || formatId(member.id);
      return member.peerUrls.map((peerUrl) => `${name}=${peerUrl}`);
    })
    .join();
}

/** The copy crosses mounts, so only a rename at the end makes it count as data. */
async function installRestored({ config, world, logger }: NodeDeps, files: NodeFiles) {
  const { dataDir, memberDir } = dataPaths(config);
  const partial = `${memberDir}.partial`;
  await world.disk.makeDirectory(dataDir);
  await rm(partial, { recursive: true, force: true });
  await cp(join(files.restored, 'member'), partial, { recursive: true });
  for (const name of [...(await readdir(partial, { recursive: true })), '']) {
    const file = await open(join(partial, name));
    await file.sync().finally(() => file.close());
  }
  if (existsSync(memberDir)) await rename(memberDir, `${memberDir}.${world.clock.wallMs()}`);
  await rename(partial, memberDir);
  await world.disk.syncDirectory(dataDir);
  logger.info('copied the restored data into the data directory', { from: files.restored });
}
