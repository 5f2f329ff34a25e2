// The files of a rebuild: the markers, the downloaded copy, and the damaged database that is kept.
import { join } from 'node:path';
import { textFromUtf8, utf8FromText, type World } from '../../../foundation/base/index.ts';
import { dataPaths, type DataPaths, type ServerConfig } from '../../server-flags/index.ts';
import { readSmallFile, writeSmallFile } from '../history/small-file.ts';

/**
 * - `requested`: the member does not start until it is rebuilt. The file may name the peer to copy.
 * - `unreadable`: a page was damaged. The next start verifies the whole file before it opens it.
 */
export type Mark = 'requested' | 'unreadable';

const MARKER_FILES: Readonly<Record<Mark, string>> = {
  requested: 'quarantined',
  unreadable: 'unreadable',
};
const KEPT_NAME = /^corrupt-(?<seconds>\d+)\.db$/;

export const markerPath = ({ memberDir }: DataPaths, mark: Mark): string =>
  join(memberDir, MARKER_FILES[mark]);

export class Quarantine {
  /** The verified copy that the next start installs, in the snapshot directory. */
  readonly copyName = 'rebuilt.db';
  private readonly world: World;
  private readonly paths: DataPaths;

  constructor(world: World, config: Pick<ServerConfig, 'dataDir' | 'walDir'>) {
    this.world = world;
    this.paths = dataPaths(config);
  }

  get copyPath(): string {
    return join(this.paths.snapDir, this.copyName);
  }

  /** The marker is an empty file, so that it fits on a full disk. */
  async mark(mark: Mark): Promise<void> {
    const { disk } = this.world;
    const file = await disk.open(markerPath(this.paths, mark), 'create');
    await file.close();
    await disk.syncDirectory(this.paths.memberDir);
  }

  /** Makes the next start replace the database with that of `peer`, a name or a peer URL. */
  request(peer: string): Promise<void> {
    return writeSmallFile(this.world.disk, markerPath(this.paths, 'requested'), utf8FromText(peer));
  }

  /** The peer that `request` named. Empty if any may be used. */
  async chosenPeer(): Promise<string> {
    const bytes = await readSmallFile(this.world.disk, markerPath(this.paths, 'requested'));
    return (bytes && textFromUtf8(bytes)?.trim()) ?? '';
  }

  async current(): Promise<Mark | undefined> {
    for (const mark of ['requested', 'unreadable'] as const)
      if (await this.world.disk.exists(markerPath(this.paths, mark))) return mark;
    return undefined;
  }

  async lift(): Promise<void> {
    const { disk } = this.world;
    for (let mark = await this.current(); mark !== undefined; mark = await this.current())
      await disk.remove(markerPath(this.paths, mark));
    await disk.syncDirectory(this.paths.memberDir);
  }

  /** The corrupt database of the last rebuild, if it is still there. */
  async kept(): Promise<{ readonly path: string; readonly timeSeconds: number } | undefined> {
    const { memberDir } = this.paths;
    for (const name of await this.world.disk.list(memberDir)) {
      const seconds = KEPT_NAME.exec(name)?.groups?.['seconds'];
      if (seconds !== undefined) return { path: join(memberDir, name), timeSeconds: +seconds };
    }
    return undefined;
  }

  /** Deletes the corrupt database that an earlier rebuild kept, unless it is the only database. */
  async dropEarlier(): Promise<void> {
    const { disk } = this.world;
    const earlier = await this.kept();
    if (earlier !== undefined && (await disk.exists(this.paths.database)))
      await disk.remove(earlier.path);
  }

  /** Renames the database. It replaces the one that an earlier rebuild kept. */
  async keepDatabase(): Promise<void> {
    const { disk, clock } = this.world;
    const { memberDir, snapDir, database, checkpoint } = this.paths;
    // The checkpoint's key index may have been built from the damaged records.
    if (await disk.exists(checkpoint)) await disk.remove(checkpoint);
    if (!(await disk.exists(database))) return;
    await this.dropEarlier();
    const seconds = Math.floor(clock.wallMs() / 1000);
    await disk.rename(database, join(memberDir, `corrupt-${seconds}.db`));
    await disk.syncDirectory(memberDir);
    await disk.syncDirectory(snapDir);
  }
}
