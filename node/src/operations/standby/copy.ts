// A member's copy of the source's database. It is stored next to the member's data directory, with
// the same layout, so that a promotion only has to rename it.
import { dirname } from 'node:path';
import { pause, utf8FromText, type Installation } from '../../foundation/base/index.ts';
import type { Point } from '../backup/index.ts';
import { Replay, siblingPaths, type RestoreWorld } from '../../store/member-data/index.ts';
import { dataPaths, type DataPaths } from '../../store/server-flags/index.ts';

const ORIGIN_KEY = utf8FromText('binnacleStandby');

export interface Place extends RestoreWorld {
  readonly dataDir: string;
}

/** Stored in the database, so that it always describes the last commit. */
export interface Origin {
  readonly source: string;
  readonly sourceId: string;
  /** Undefined until the copy has an entry of version 0.11, and for members started by hand. */
  readonly installation?: Installation | undefined;
  readonly timeline: string;
  /** That of the last segment, or '' if it is not encrypted. Absent in older records. */
  readonly keyId?: string | undefined;
  readonly formerMembers: readonly string[];
  /** The last timestamp entry that the copy has. */
  readonly point: Point;
}

/**
 * A copy is built in `partial`, and is renamed to `complete` and then to `current`. If it may lack
 * writes of the current copy, it is renamed to `diverged` instead of `complete`.
 */
export function copyDirectories({ world, dataDir }: Place) {
  const current = siblingPaths(world.disk, dataDir).standby;
  return {
    current,
    partial: `${current}-partial`,
    complete: `${current}-complete`,
    diverged: `${current}-diverged`,
  };
}

export const pathsIn = (directory: string): DataPaths =>
  dataPaths({ dataDir: directory, walDir: '' });

export class Copy {
  readonly replay: Replay;
  /** Undefined for a cluster's own data, and after a promotion. */
  origin: Origin | undefined;

  /** Finishes an interrupted replacement. Returns undefined if the member has no copy. */
  static async openCurrent(place: Place): Promise<Copy | undefined> {
    const { disk } = place.world;
    const { current, partial, complete, diverged } = copyDirectories(place);
    await disk.removeDirectory(partial);
    if (await disk.exists(complete)) {
      // The old copy may go only once the new one survives a power failure.
      await disk.syncDirectory(dirname(current));
      await disk.removeDirectory(current);
      await renameDurably(place, complete, current);
    }
    if (await disk.exists(diverged)) {
      await disk.syncDirectory(dirname(current));
      const path = await setAside(place, current);
      if (path !== undefined)
        place.logger.warn('renamed the previous copy, which may have other writes', { path });
      await renameDurably(place, diverged, current);
    }
    return (await disk.exists(pathsIn(current).database)) ? Copy.open(place, current) : undefined;
  }

  static async open({ world, logger }: RestoreWorld, directory: string): Promise<Copy> {
    const { database, checkpoint } = pathsIn(directory);
    return new Copy(await Replay.open(world, database, logger, checkpoint));
  }

  private constructor(replay: Replay) {
    this.replay = replay;
    const stored = replay.backend.bucket('meta').get(ORIGIN_KEY);
    // Only setOrigin writes it.
    this.origin = stored && (JSON.parse(Buffer.from(stored).toString()) as Origin);
  }

  /** Nothing after a step-down changes the data. */
  get contentId(): string {
    return this.replay.stepDown.current?.id ?? `${this.origin?.point.id}/${this.replay.index}`;
  }

  setOrigin(origin: Origin | undefined): void {
    const meta = this.replay.backend.bucket('meta');
    if (origin === undefined) meta.delete(ORIGIN_KEY);
    else meta.put(ORIGIN_KEY, utf8FromText(JSON.stringify(origin)));
    this.origin = origin;
  }
}

export async function renameDurably({ world }: RestoreWorld, from: string, to: string) {
  await world.disk.rename(from, to);
  await world.disk.syncDirectory(dirname(to));
}

/** Renames a directory to `old-<time>`, and returns that path. Undefined if it does not exist. */
export async function setAside(place: Place, directory: string): Promise<string | undefined> {
  const { disk, clock } = place.world;
  if (!(await disk.exists(directory))) return undefined;
  for (;;) {
    const time = new Date(clock.wallMs()).toISOString().replaceAll(':', '-');
    const aside = `${siblingPaths(disk, place.dataDir).oldPrefix}${time}`;
    if (!(await disk.exists(aside)))
      return renameDurably(place, directory, aside).then(() => aside);
    await pause(clock, 1);
  }
}
