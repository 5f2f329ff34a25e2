// Random operator actions and destination faults over simulated months. MONTHS_SEEDS=1-50 runs more
// of them.
import { expect, test } from 'vitest';
import { isFullRun } from '../../../node/src/foundation/platform/testing/variants.ts';
import { CLOCK_STEPS, checkWindow } from './months/clocks.ts';
import {
  checkListedPoints,
  checkSilentChoices,
  checkStatus,
  restore,
} from './months/invariants.ts';
import { DAY_MS, Site } from './months/site.ts';
import { STEPS, passDays } from './months/steps.ts';

const [FIRST = 1, LAST = FIRST] = (process.env['MONTHS_SEEDS'] ?? (isFullRun ? '5-6' : '5'))
  .split('-')
  .map(Number);
const SEEDS = Array.from({ length: LAST - FIRST + 1 }, (_, i) => FIRST + i);

async function check(site: Site): Promise<void> {
  await checkStatus(site);
  await checkListedPoints(site);
  await checkSilentChoices(site);
}

test.each(SEEDS)(
  'what is reported as restorable is restored exactly, with seed %i',
  async (seed) => {
    const site = new Site(seed);
    const { random, nowMs: startMs } = site;
    site.promote(await site.startCluster());
    const steps = [...Object.entries(STEPS), ...Object.entries(STEPS)]
      .map((step) => ({ step, order: random.fraction() }))
      .sort((a, b) => a.order - b.order);
    try {
      await passDays(site);
      for (const {
        step: [title, run],
      } of steps) {
        site.note(`== ${title}`);
        await run(site);
        await site.write(3);
        await site.wait(10_000);
        await check(site);
        if (!random.onceIn(4)) await passDays(site);
      }
      while (site.nowMs - startMs < 90 * DAY_MS) await passDays(site);
      await check(site);
    } catch (error) {
      console.error(site.journal.slice(-60).join('\n'));
      throw error;
    }
    expect(site.eras).toHaveLength(3);
  },
);

/** These leave the whole window restorable. */
const HARMLESS_STEPS = ['a base backup is taken now', 'the key is rotated'];

test.each(SEEDS)(
  'a wrong clock causes no wrong restore and no deletion, and pruning continues, with seed %i',
  async (seed) => {
    const site = new Site(seed);
    const { random, nowMs: startMs } = site;
    site.promote(await site.startCluster());
    const steps = Object.entries({ ...STEPS, ...CLOCK_STEPS }).filter(
      ([title]) => title in CLOCK_STEPS || HARMLESS_STEPS.includes(title),
    );
    try {
      while (site.nowMs - startMs < 90 * DAY_MS) {
        await passDays(site);
        const [title, run] = random.pick(steps);
        site.note(`== ${title}`);
        await run(site);
        await site.write(3);
        await site.wait(10_000);
        await checkStatus(site);
        await checkWindow(site);
      }
    } catch (error) {
      console.error(site.journal.slice(-200).join('\n'));
      throw error;
    }
  },
);

test.each([70_000, 20 * 60_000])(
  'a time is restored from an outage of the archiver that lasts %i ms, although nothing is written afterwards',
  async (outageMs) => {
    const site = new Site(FIRST);
    site.promote(await site.startCluster());
    await site.wait(20_000);
    await site.write(2);
    await site.wait(3_000);
    site.archiver.kill();
    await site.write(1);
    await site.wait(1_000);
    const timeMs = site.nowMs;
    await site.wait(1_000);
    await site.write(1);
    await site.wait(outageMs);
    site.archiver = site.startArchiver();
    await site.wait(10_000);
    const { state } = await restore(site, { time: new Date(timeMs) });
    expect(site.production.model.statesAt(timeMs)).toContainEqual(state);
  },
);
