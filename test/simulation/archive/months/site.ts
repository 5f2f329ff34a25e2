// A production cluster, its copies, their archivers and one bucket. Days pass as leaps of the wall
// clock.
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Archiver } from '../../../../node/src/operations/backup/archive/archiver.ts';
import { ClusterSource } from '../../../../node/src/operations/backup/archive/source.ts';
import type { Listing } from '../../../../node/src/operations/backup/destinations/destination.ts';
import { BackupError, type SealingKey } from '../../../../node/src/operations/backup/index.ts';
import type { RestorePoint } from '../../../../node/src/operations/recovery/index.ts';
import { restoreNew } from '../../../../node/src/operations/recovery/new-cluster/data-dirs.ts';
import { withTemporaryDirectory } from '../../../../node/src/foundation/platform/temporary-directory.ts';
import { MemoryDestination } from '../../../../node/src/operations/backup/testing/memory-destination.ts';
import { formatId, pause } from '../../../../node/src/foundation/base/index.ts';
import { MemoryDisk } from '../../../../node/src/foundation/base/testing/memory-disk.ts';
import { MachineClock, ProcessClock } from '../../world/clock.ts';
import { SimRandom } from '../../world/random.ts';
import { Scheduler } from '../../world/scheduler.ts';
import { ModelCluster } from './cluster.ts';
import { randomChange } from './model.ts';

export const DAY_MS = 24 * 3_600_000;
export const SETTINGS = {
  intervalMs: 1_000,
  windowMs: 14 * DAY_MS,
  baseIntervalMs: DAY_MS,
  baseEntries: 1e6,
  holdMs: 3_600_000,
  mergeCount: 4,
  rereads: true,
};

function fail(error: unknown): never {
  throw error;
}

class Bucket extends MemoryDestination {
  deniesDeletes = false;
  /** Every request after this many fails. */
  listingsLeft = Infinity;

  override openListing(): Listing {
    const listing = super.openListing();
    return (after, limit) =>
      this.listingsLeft-- > 0
        ? listing(after, limit)
        : Promise.reject(new BackupError('Destination', 'the listing failed'));
  }

  override remove(name: string): Promise<void> {
    if (!this.deniesDeletes) return super.remove(name);
    return Promise.reject(new BackupError('Destination', 'deleting is denied'));
  }
}

/** Whose wall clock can be wrong. */
export type ClockOwner = 'leader' | 'archiver' | 'bucket';

class WrongClock extends ProcessClock {
  errorMs = (): number => 0;

  override wallMs(): number {
    return super.wallMs() + this.errorMs();
  }
}

export interface RunningArchiver {
  stop(): Promise<void>;
  kill(): void;
}

export class Site {
  readonly random: SimRandom;
  readonly scheduler = new Scheduler(fail);
  readonly machine = new MachineClock(this.scheduler, 0, 0);
  /** How far each clock is ahead of `nowMs`, which is the true time. */
  readonly errorsMs: Record<ClockOwner, number> = { leader: 0, archiver: 0, bucket: 0 };
  /** The clock that jumps besides the leader's. The third one is always right. */
  readonly unreliable: ClockOwner;
  readonly bucket = new Bucket(() => this.nowMs + this.errorsMs.bucket);
  /** The true time at which each base backup was saved. */
  readonly savedAtMs = new Map<string, number>();
  /** For the message of a failure. */
  readonly journal: string[] = [];
  /** Each cluster that has been in production, and from when. */
  readonly eras: { readonly sinceMs: number; readonly cluster: ModelCluster }[] = [];
  key: SealingKey | undefined;
  archiver!: RunningArchiver;
  private readonly clusters = new Map<string, ModelCluster>();

  constructor(seed: number) {
    this.random = new SimRandom(seed);
    this.unreliable = seed % 2 === 0 ? 'bucket' : 'archiver';
  }

  get nowMs(): number {
    return this.machine.wallMs();
  }

  get production(): ModelCluster {
    return this.eras.at(-1)!.cluster;
  }

  get source() {
    return { destination: this.bucket, key: this.key };
  }

  clusterOf(id: string): ModelCluster {
    return this.clusters.get(id)!;
  }

  note(line: string): void {
    this.journal.push(`${new Date(this.nowMs).toISOString()} ${line}`);
  }

  wait(spanMs: number): Promise<void> {
    return this.scheduler.run(this.scheduler.nowMs + spanMs);
  }

  /** Lets simulated time pass until the work is done. */
  async finish<T>(work: Promise<T>): Promise<T> {
    let isDone = false;
    const done = (): void => void (isDone = true);
    work.then(done, done);
    await this.scheduler.run(this.scheduler.nowMs + 3_600_000, () => isDone);
    return isDone ? work : fail(new Error('the work did not finish within an hour'));
  }

  async write(count: number, cluster = this.production): Promise<void> {
    for (let i = 0; i < count; i++) {
      cluster.apply(randomChange(this.random, cluster.model.state));
      await this.wait(this.random.pick([7, 310, 1_203]));
    }
  }

  /** A new cluster, empty or restored as `binnacle restore --data-dir` does. */
  async startCluster(point?: RestorePoint): Promise<ModelCluster> {
    const disk = new MemoryDisk();
    const id = BigInt(this.clusters.size + 1);
    if (point !== undefined) {
      await disk.makeDirectory('/data');
      const file = await disk.open('/data/db', 'create');
      await file.writeAt(await this.restoredDatabase(point, Number(id) * 1e9), 0);
      await file.close();
    }
    const world = {
      clock: this.newClock('leader'),
      random: this.random.fork(`cluster ${id}`),
      disk,
    };
    const cluster = await this.finish(ModelCluster.start(id, world, () => this.nowMs));
    this.clusters.set(formatId(id), cluster);
    return cluster;
  }

  promote(cluster: ModelCluster): void {
    this.eras.at(-1)?.cluster.archiving.stop();
    this.eras.push({ sinceMs: this.nowMs, cluster });
    this.archiver = this.startArchiver(cluster);
  }

  startArchiver(cluster = this.production): RunningArchiver {
    const clock = this.newClock();
    const archiver = this.newArchiver(cluster, clock);
    const ended = archiver.run().catch((error: unknown) => this.note(String(error)));
    return {
      stop: () => (archiver.stop(), this.finish(ended).then(() => clock.end())),
      kill: () => clock.end(),
    };
  }

  newArchiver(cluster: ModelCluster, clock = this.newClock(), key = () => this.key): Archiver {
    // Log is archived while the copy is uploaded.
    const upload = (): Promise<void> => pause(clock, 2_500);
    return new Archiver({
      settings: SETTINGS,
      owner: { name: 'shop' },
      clock,
      random: this.random.fork(`archiver ${this.nowMs} ${cluster.id}`),
      source: new ClusterSource(() => Promise.resolve([cluster.link])),
      destination: this.bucket,
      key: () => Promise.resolve(key()),
      save: async () => {
        const saved = await cluster.save(this.bucket, key(), clock.wallMs(), upload);
        this.savedAtMs.set(saved.name, this.nowMs);
        return saved;
      },
      verify: undefined,
      note: (line) => this.note(`archiver of ${cluster.id}: ${line}`),
    });
  }

  private newClock(owner: ClockOwner = 'archiver'): ProcessClock {
    const clock = new WrongClock(this.machine, this.scheduler, fail);
    clock.errorMs = () => this.errorsMs[owner];
    return clock;
  }

  private restoredDatabase(point: RestorePoint, revisionBump: number): Promise<Buffer> {
    return withTemporaryDirectory('binnacle-months-', async (directory) => {
      const dataDirs = new Map([['m', directory]]);
      const initialCluster = 'm=http://localhost:2380';
      await restoreNew(this.source, point, { initialCluster, token: '', dataDirs, revisionBump });
      return readFile(join(directory, 'member/snap/db'));
    });
  }
}
