// A member that starts on corrupt files must either have all acknowledged data or fail with an
// error that names the file.
import { expect, test } from 'vitest';
import { BackendCorruptError } from '../../../node/src/store/storage/index.ts';
import { SimRandom } from '../world/random.ts';
import { CORRUPT_KINDS, type CorruptKind, type CorruptPlace } from './corruption.ts';
import type { DiskImage } from './sim-disk.ts';
import { Process } from './testing/crash-everywhere.ts';
import { DiskWorld } from './testing/disk-world.ts';
import { MemberLife } from './testing/member-life.ts';

const SEEDS = 10;
const PAGE_BYTES = 4096;
const REFUSALS = ['WalCorruptError', 'WalMismatchError', 'NotRebuiltError', 'ConfigError'];
const MENDING =
  /restore a (snapshot|backup)|add it again|Restore the log|or the newest backup|Restore the newest backup/;

interface Made {
  readonly world: DiskWorld;
  readonly life: MemberLife;
  readonly image: DiskImage;
}

/**
 * A member's disk after many segments, snapshots and commits, either stopped cleanly or killed
 * between commits.
 */
async function makeMember(how: 'stopped' | 'killed'): Promise<Made> {
  const world = new DiskWorld(3);
  const life = new MemberLife(new SimRandom(3), 30);
  const process = new Process(world);
  await world.finish(how === 'stopped' ? life.run(process.world) : life.live(process.world));
  process.end();
  return { world, life, image: world.disk.image() };
}

interface Damaged {
  readonly seed: number;
  readonly done: string;
  /** 'started' with all data, 'refused', or a description of the problem. */
  readonly outcome: string;
}

async function damageAndStart(
  { world, life, image }: Made,
  where: CorruptPlace,
  kind: CorruptKind,
): Promise<Damaged[]> {
  const all: Damaged[] = [];
  for (let seed = 0; seed < SEEDS; seed++) {
    world.disk.restore(image);
    const done = world.disk.corrupt(kind, where, new SimRandom(seed));
    if (done === undefined) continue;
    const process = new Process(world);
    const outcome = await world.outcome(life.fork().recover(process.world));
    process.end();
    all.push({ seed, done, outcome: outcome === 'pending' ? 'hangs' : named(outcome) });
  }
  // A small file has only one page, so a write cannot be misdirected within it.
  if (where !== 'snap' || kind !== 'misdirectedPage') expect(all.length).toBeGreaterThan(SEEDS / 2);
  return all;
}

function named(outcome: object): string {
  if (!('error' in outcome)) return 'started';
  const { error } = outcome;
  // A member with a checkpoint starts, and then rejects reads of the damaged page.
  if (error instanceof BackendCorruptError) return 'refused';
  if (!(error instanceof Error) || !REFUSALS.includes(error.name)) return String(error);
  const isHelpful = /\/data\/member\/(wal|snap)/.test(error.message) && MENDING.test(error.message);
  return isHelpful ? 'refused' : `refused without help: ${error.message}`;
}

const wrong = (damaged: readonly Damaged[]): Damaged[] =>
  damaged.filter(({ outcome }) => outcome !== 'started' && outcome !== 'refused');

test('with any WAL corruption, a stopped member either starts with all its data or fails to start', async () => {
  const made = await makeMember('stopped');
  let refused = 0;
  for (const kind of CORRUPT_KINDS) {
    const damaged = await damageAndStart(made, 'wal', kind);
    expect(wrong(damaged)).toEqual([]);
    refused += damaged.filter(({ outcome }) => outcome === 'refused').length;
  }
  expect(refused).toBeGreaterThan(2 * SEEDS);
});

test("a killed member's log may lose its end without notice only by being cut there, and only what no commit has taken", async () => {
  const made = await makeMember('killed');
  for (const kind of CORRUPT_KINDS) {
    const damaged = wrong(await damageAndStart(made, 'wal', kind));
    if (kind !== 'truncated' && kind !== 'zeroedPage') {
      expect(damaged).toEqual([]);
      continue;
    }
    // Truncation, or zeroing the last written page, looks like a torn write. Only the member's
    // peers could detect it.
    for (const { done, outcome } of damaged) {
      if (kind === 'zeroedPage') expect(isLastPage(made, done), done).toBe(true);
      expect(outcome).toMatch(/key \d+, acknowledged at revision \d+, is lost/);
    }
    expect(damaged.length).toBeLessThan(SEEDS / 2);
  }
});

/** Whether only zeros followed the zeroed page, which makes it look like the end of the log. */
function isLastPage({ world, image }: Made, done: string): boolean {
  const [, page, path] = /page (\d+) of (\S+)/.exec(done) ?? [];
  world.disk.restore(image);
  const behind = world.disk.contentOf(`/${path}`).subarray((Number(page) + 1) * PAGE_BYTES);
  return behind.every((byte) => byte === 0);
}

test('with any database corruption, a member either starts with all its data or fails to start', async () => {
  for (const how of ['stopped', 'killed'] as const) {
    const made = await makeMember(how);
    let refused = 0;
    for (const kind of CORRUPT_KINDS) {
      const damaged = await damageAndStart(made, 'db', kind);
      expect(wrong(damaged)).toEqual([]);
      refused += damaged.filter(({ outcome }) => outcome === 'refused').length;
    }
    expect(refused).toBeGreaterThan(SEEDS);
  }
});

test('corrupt snapshot files have no effect, because only the WAL and database are read', async () => {
  const made = await makeMember('stopped');
  for (const kind of CORRUPT_KINDS) {
    const damaged = await damageAndStart(made, 'snap', kind);
    expect(damaged.filter(({ outcome }) => outcome !== 'started')).toEqual([]);
  }
});
