// A cluster whose members run on lossy disks.
import { join } from 'node:path';
import type { SimRandom } from '../../simulation/world/random.ts';
import type { ClusterOptions } from '../../support/cluster.ts';
import type { TestMember } from '../../support/member.ts';
import { LossyDisk } from './lossy-disk.ts';
import { ALL_SURVIVES, NOTHING_SURVIVES, type Losses, type Survival } from './rollback.ts';

const CRASH_MS = 60_000;
const SYNC_DELAY_US = 2_000;

export class LossyDisks {
  readonly #library: string;
  readonly #disks: LossyDisk[] = [];
  readonly total: Losses = { unsynced: 0, writes: 0, names: 0 };

  constructor(library: string) {
    this.#library = library;
  }

  readonly place: NonNullable<ClusterOptions['place']> = (index, directory) => {
    const disk = new LossyDisk(join(directory, `disk-${index}`), this.#library);
    disk.set('syncDelayUs', SYNC_DELAY_US);
    this.#disks[index] = disk;
    return { dataDir: join(disk.root, 'data'), launch: () => disk.launch() };
  };

  of(index: number): LossyDisk {
    const disk = this.#disks[index];
    if (disk === undefined) throw new Error(`no disk ${index}`);
    return disk;
  }

  get count(): number {
    return this.#disks.length;
  }

  /** Resolves once the process has died at one of its next `within` disk changes. */
  async crash(member: TestMember, index: number, within: number, random: SimRandom): Promise<void> {
    const moment = random.pick(['before', 'halfway', 'after'] as const);
    this.of(index).crashAfter(random.between(1, within), moment);
    // Its exit is detected immediately, so that the others can be killed at the same moment.
    const timer = setTimeout(() => void member.kill(), CRASH_MS);
    await member.ended();
    clearTimeout(timer);
  }

  /**
   * Makes syncs instant for the member `fast` and slow for the others, so that it gets ahead of
   * them.
   */
  setPace(fast: number, othersUs: number): void {
    this.#disks.forEach((disk, index) => disk.set('syncDelayUs', index === fast ? 0 : othersUs));
  }

  /** Cuts and restores power for all the given members at once, without starting them. */
  async losePower(
    members: readonly TestMember[],
    indexes: readonly number[],
    random: SimRandom,
  ): Promise<void> {
    await Promise.all(indexes.map((index) => members[index]?.kill()));
    const losesAll = random.chance(0.7);
    for (const index of indexes) {
      const survival = losesAll ? NOTHING_SURVIVES : survivalOf(random);
      const losses = this.of(index).losePower(survival);
      this.total.unsynced += losses.unsynced;
      this.total.writes += losses.writes;
      this.total.names += losses.names;
    }
  }
}

/** Chooses whether none, all or a random part of the unsynced changes survive. */
export function survivalOf(random: SimRandom): Survival {
  const kind = random.below(4);
  if (kind === 0) return NOTHING_SURVIVES;
  if (kind === 1) return ALL_SURVIVES;
  const share = random.pick([0.1, 0.5, 0.9]);
  return {
    sector: () => random.chance(share),
    names: (count) => random.below(count + 1),
  };
}
