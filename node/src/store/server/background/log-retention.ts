// Keeps log files that the archive or a follower still needs, beyond --max-wals, for as long as the
// disk can afford them.
import { parseSegmentName, fileSize } from '../../storage/index.ts';
import { dataPaths } from '../../server-flags/index.ts';
import type { Member } from '../member/member.ts';

/**
 * The retained files may take this share of the space that would be free without them. The rest is
 * for the database to grow and be defragmented.
 */
const FREE_SPACE_SHARE = 0.25;

export class LogRetention {
  /** In files beyond --max-wals, at the last purge. */
  retainedBytes = 0;
  private readonly member: Pick<Member, 'config' | 'world' | 'logger'>;
  private readonly warning: string;

  /** @param warning logged when files that are needed are released */
  constructor(member: Pick<Member, 'config' | 'world' | 'logger'>, warning: string) {
    this.member = member;
    this.warning = warning;
  }

  /**
   * How many of the newest files to keep so that the log from `index` on stays readable; 0 if that
   * is not needed or not possible.
   * @param names of all log files, oldest first
   */
  async filesFrom(index: number | undefined, names: readonly string[]): Promise<number> {
    const { config, world, logger } = this.member;
    const first =
      index === undefined
        ? -1
        : names.findLastIndex((name) => (parseSegmentName(name)?.index ?? Infinity) <= index);
    const extra = first < 0 ? [] : names.slice(first, -config.maxWalFiles);
    const { walDir } = dataPaths(config);
    let bytes = 0;
    for (const name of extra) bytes += await fileSize(world.disk, `${walDir}/${name}`);
    this.retainedBytes = bytes;
    if (extra.length === 0) return 0;
    const freeBytes = (await world.disk.availableBytes?.(walDir)) ?? Infinity;
    if (bytes <= (freeBytes + bytes) * FREE_SPACE_SHARE) return names.length - first;
    this.retainedBytes = 0;
    logger.warn(this.warning, {
      'needed-index': index,
      'retained-bytes': bytes,
      'free-bytes': freeBytes,
    });
    return 0;
  }
}
