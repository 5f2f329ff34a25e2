// The state of a pod's volume: whose data it holds, its generation, and whether the member has
// left. Obsolete data is renamed, and is deleted only if the cluster has all of its writes.
import { join } from 'node:path';
import {
  formatId,
  installationText,
  parseId,
  parseInstallation,
  type ClusterId,
  type Disk,
  type Installation,
  type Logger,
  type MemberId,
  type World,
} from '../../foundation/base/index.ts';
import type { ClusterMember, Membership } from '../../store/apply/index.ts';
import { Wal, readMetadata } from '../../store/storage/index.ts';
import { decode } from '../../foundation/wire/index.ts';
import { Metadata } from '../../foundation/wire/gen/etcdserver.ts';
import {
  commitStaged,
  dropStaged,
  finishRestore,
  markSuperseded,
  oldDirectories,
  readGeneration,
  readIfExists,
  removeOldData,
  siblingPaths,
  stagedRestore,
  writeAtomically,
  writeGeneration,
} from '../../store/member-data/index.ts';
import { dataPaths, type ServerConfig } from '../../store/server-flags/index.ts';
import { divergenceIn, surveyMembership } from '../../store/integrity/index.ts';
import { findData } from '../../store/server/index.ts';
import { isSameData, type DataMark } from '../kubernetes/index.ts';

export type DiskState =
  | { readonly kind: 'empty' }
  /**
   * The first start was interrupted before the WAL had any entries, so nothing was acknowledged.
   */
  | { readonly kind: 'partial' }
  | {
      readonly kind: 'data';
      readonly memberId: MemberId;
      readonly clusterId: ClusterId;
      readonly generation: number;
      /** The member left the cluster before it stopped. */
      readonly hasLeft: boolean;
      /** A restore that is staged next to the data but not yet committed on this member. */
      readonly staged?: DataMark | undefined;
    };

export type Data = Extract<DiskState, { kind: 'data' }>;

/**
 * The volume contains the data directory, renamed old data, and the marker files `generation`,
 * `left`, `recorded`, `owner` and `installation`.
 */
export class Volume {
  private readonly config: ServerConfig;
  private readonly world: World;
  private readonly disk: Disk;
  private readonly logger: Logger;
  private readonly leftPath: string;
  private readonly recordedPath: string;
  private readonly ownerPath: string;
  private readonly installationPath: string;

  constructor(config: ServerConfig, world: World, logger: Logger) {
    this.config = config;
    this.world = world;
    this.disk = world.disk;
    this.logger = logger;
    const { directory } = siblingPaths(this.disk, config.dataDir);
    this.leftPath = join(directory, 'left');
    this.recordedPath = join(directory, 'recorded');
    this.ownerPath = join(directory, 'owner');
    this.installationPath = join(directory, 'installation');
  }

  /**
   * Completes a committed in-place restore first.
   * @throws Error if the disk is unreadable or the WAL is corrupt
   */
  async inspect(): Promise<DiskState> {
    const { disk } = this;
    const { dataDir } = this.config;
    await finishRestore({ world: this.world, logger: this.logger, dataDir });
    const paths = dataPaths(this.config);
    const { memberDir, walDir } = paths;
    const hasLog = await Wal.exists(disk, walDir);
    if (hasLog && (await findData(this.world, paths, this.logger)) === 'data') {
      const { nodeId, clusterId } = await this.identity();
      const generation = await this.generation();
      return {
        kind: 'data',
        memberId: nodeId,
        clusterId,
        generation,
        hasLeft:
          (await readIfExists(this.disk, this.leftPath)) === markOfLeaving(nodeId, generation),
        staged: await this.staged(),
      };
    }
    const isEmpty = !(await disk.exists(memberDir)) || (await disk.list(memberDir)).length === 0;
    return { kind: isEmpty ? 'empty' : 'partial' };
  }

  /**
   * Whether the volume is as it was provisioned. Anything on it, even an audit log, may be the only
   * copy.
   */
  async isBlank(): Promise<boolean> {
    const names = await this.disk.list(siblingPaths(this.disk, this.config.dataDir).directory);
    return names.every((name) => name === 'lost+found');
  }

  /** Commits the staged restore. The next `inspect` moves it into place. */
  async commitRestore({ generation, clusterId }: DataMark): Promise<void> {
    await commitStaged(this.disk, this.config.dataDir, generation, formatId(clusterId));
  }

  /** The restore that is staged next to the data, if any. */
  async staged(): Promise<DataMark | undefined> {
    const staged = await stagedRestore(this.disk, this.config.dataDir);
    const clusterId = parseId(staged?.clusterId ?? '');
    return staged === undefined || clusterId === undefined
      ? undefined
      : { generation: staged.generation, clusterId };
  }

  /** @throws Error if the restore was already committed */
  dropStaged(): Promise<void> {
    return dropStaged(this.disk, this.config.dataDir);
  }

  /** Defaults to 1 if the volume has no marker, as with imported data. */
  generation(): Promise<number> {
    return readGeneration(this.disk, this.config.dataDir);
  }

  /** Durable once it resolves. Call it before creating data of that generation. */
  async setGeneration(generation: number): Promise<void> {
    await this.disk.makeDirectory(siblingPaths(this.disk, this.config.dataDir).directory);
    await writeGeneration(this.disk, this.config.dataDir, generation);
  }

  /** Records that the member left. It must rejoin unless the data moves to another generation. */
  async markLeft(memberId: MemberId): Promise<void> {
    await writeAtomically(
      this.disk,
      this.leftPath,
      markOfLeaving(memberId, await this.generation()),
    );
  }

  /**
   * The members recorded in the data. Empty if the data is unreadable, which startup reports later.
   */
  async members({ memberId, clusterId }: Data): Promise<ClusterMember[]> {
    try {
      return (await this.membership(memberId, clusterId)).list();
    } catch {
      return [];
    }
  }

  /** Call this before a member of the cluster writes its first file. */
  async markOwner(clusterId: ClusterId, owner: string): Promise<void> {
    await writeAtomically(this.disk, this.ownerPath, `${formatId(clusterId)} ${owner}\n`);
  }

  /** The owner that `markOwner` recorded for this cluster, if any. */
  async owner(clusterId: ClusterId): Promise<string | undefined> {
    const [id, owner] = ((await readIfExists(this.disk, this.ownerPath)) ?? '').trim().split(' ');
    return id === formatId(clusterId) ? owner : undefined;
  }

  /** For a start during which the cluster state ConfigMap is unreadable. */
  async installation(): Promise<Installation | undefined> {
    return parseInstallation((await readIfExists(this.disk, this.installationPath)) ?? '');
  }

  async markInstallation(installation: Installation): Promise<void> {
    const text = installationText(installation);
    if (text !== (await readIfExists(this.disk, this.installationPath)))
      await writeAtomically(this.disk, this.installationPath, text);
  }

  /** Whether `markRecorded` was called for this data. */
  async isRecorded(data: DataMark): Promise<boolean> {
    return (await readIfExists(this.disk, this.recordedPath)) === markOfData(data);
  }

  /**
   * Notes that the cluster state ConfigMap accepts this data, so it can serve clients even when the
   * ConfigMap is unreadable.
   */
  async markRecorded(data: DataMark): Promise<void> {
    if (!(await this.isRecorded(data)))
      await writeAtomically(this.disk, this.recordedPath, markOfData(data));
  }

  /**
   * Renames the data directory to `old-<time>`, or deletes it if it was never used.
   * @param joined the data of the cluster that the member joins, confirmed by a quorum
   * @returns the new path, or undefined if there was no data
   */
  async setAside(joined?: DataMark): Promise<string | undefined> {
    const { disk, clock } = this.world;
    const { dataDir } = this.config;
    if (!(await disk.exists(dataDir))) return undefined;
    const { directory, oldPrefix } = siblingPaths(this.disk, dataDir);
    const worth = await this.worthOfData(joined);
    const stamp = new Date(clock.wallMs()).toISOString().replaceAll(':', '-');
    const aside = `${oldPrefix}${stamp}`;
    await disk.rename(dataDir, aside);
    await disk.syncDirectory(directory);
    if (worth === 'unused') await disk.removeDirectory(aside);
    if (worth === 'superseded') await markSuperseded(disk, aside);
    await removeOldData(disk, dataDir);
    return worth === 'unused' ? undefined : aside;
  }

  /** A restore or recovery starts another history, which can lack writes of the previous one. */
  private async worthOfData(joined?: DataMark): Promise<'unused' | 'superseded' | 'unique'> {
    const { world, logger } = this;
    const paths = dataPaths(this.config);
    try {
      const found = await findData(world, paths, logger);
      if (found === 'none' || found === 'unbegun') return 'unused';
      if (found === 'database' || joined === undefined) return 'unique';
      if ((await divergenceIn(this.disk, paths)) !== undefined) return 'unique';
      const { clusterId } = await this.identity();
      const own = { clusterId, generation: await this.generation() };
      return isSameData(joined, own) ? 'superseded' : 'unique';
    } catch (error) {
      logger.warn('failed to read the old data directory', { error: String(error) });
      return 'unique';
    }
  }

  private membership(localId: MemberId, clusterId: ClusterId): Promise<Membership> {
    const { world, logger } = this;
    const { database } = dataPaths(this.config);
    return surveyMembership({ world, logger }, database, { localId, clusterId });
  }

  /** The member and cluster IDs from the WAL. */
  private async identity(): Promise<Metadata> {
    const { walDir } = dataPaths(this.config);
    return decode(Metadata, await readMetadata(this.disk, walDir, this.logger));
  }

  /** Whether the volume has the copy of a standby's member. */
  hasCopy(): Promise<boolean> {
    const dataDir = siblingPaths(this.disk, this.config.dataDir).standby;
    return this.disk.exists(dataPaths({ dataDir, walDir: '' }).database);
  }

  async hasOldData(): Promise<boolean> {
    return (await oldDirectories(this.disk, this.config.dataDir)).length > 0;
  }
}

const markOfData = ({ clusterId, generation }: DataMark): string =>
  `${formatId(clusterId)} ${generation}\n`;

const markOfLeaving = (memberId: MemberId, generation: number): string =>
  `${formatId(memberId)} ${generation}\n`;
