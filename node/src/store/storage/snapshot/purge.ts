// Deletes old files every 30 seconds, as etcd does (fileutil.PurgeFile, --max-snapshots,
// --max-wals).
import type { Logger } from '../../../foundation/base/logger.ts';
import type { Clock, Disk, Timer } from '../../../foundation/base/world.ts';

export const PURGE_INTERVAL_MS = 30_000;
/** A directory that --wal-dir names can hold other files with the same suffix. */
const OWN_NAME = /^[0-9a-f]{16}(-[0-9a-f]{16})?\.(wal|snap|snap\.db)$/;

/** A set of files whose names sort from oldest to newest. */
export interface PurgeTask {
  readonly directory: string;
  /** `.snap`, `.snap.db` or `.wal` */
  readonly suffix: string;
  /** The number of files to keep; 0 keeps all. */
  readonly keep: number;
  /** Whether a file is still needed. If so, it and all newer files are kept (Wal.holds). */
  readonly isHeld?: ((name: string) => boolean) | undefined;
  /** Given all names, returns how many of the newest files to keep if that is more than `keep`. */
  readonly retained?: ((names: readonly string[]) => Promise<number>) | undefined;
}

/** Deletes the oldest files beyond `keep`; returns their names. */
export async function purgeFiles(disk: Disk, task: PurgeTask, logger: Logger): Promise<string[]> {
  if (task.keep === 0) return [];
  const names = (await disk.list(task.directory)).filter(
    (name) => name.endsWith(task.suffix) && OWN_NAME.test(name),
  );
  const keep = Math.max(task.keep, (await task.retained?.(names)) ?? 0);
  const purged: string[] = [];
  for (const name of names.slice(0, Math.max(0, names.length - keep))) {
    if (task.isHeld?.(name) === true) break;
    const path = `${task.directory}/${name}`;
    await disk.remove(path);
    logger.info('purged', { path });
    purged.push(name);
  }
  return purged;
}

/** Purges periodically until stopped. A failure is logged and retried in the next round. */
export class Purger {
  private readonly disk: Disk;
  private readonly clock: Clock;
  private readonly logger: Logger;
  private readonly tasks: readonly PurgeTask[];
  private timer: Timer | undefined;
  private stopped = false;

  constructor(world: { disk: Disk; clock: Clock }, tasks: readonly PurgeTask[], logger: Logger) {
    this.disk = world.disk;
    this.clock = world.clock;
    this.logger = logger;
    this.tasks = tasks;
    this.schedule();
  }

  stop(): void {
    this.stopped = true;
    this.timer?.cancel();
  }

  private schedule(): void {
    if (this.stopped) return;
    this.timer = this.clock.after(PURGE_INTERVAL_MS, () => void this.run());
  }

  private async run(): Promise<void> {
    for (const task of this.tasks) {
      try {
        await purgeFiles(this.disk, task, this.logger);
      } catch (error) {
        this.logger.error('failed to purge files', { dir: task.directory, error });
      }
    }
    this.schedule();
  }
}
